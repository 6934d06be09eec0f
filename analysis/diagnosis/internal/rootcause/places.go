package rootcause

import (
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"fathom/watchers/kinds"
)

// place is where a path of the container is.
type place struct {
	path   string         // absolute; empty if that is not known
	volume *corev1.Volume // nil if it is in the image
	mount  corev1.VolumeMount
	within string // the path in the volume

	// These are for a volume whose files the kubelet writes.
	sources     []fileSource
	defaultMode *int32
}

type fileSource struct {
	kinds.ObjectName
	items []corev1.KeyToPath
}

// placeOf resolves a relative path only if the container sets workingDir. That of the image is not known.
func (in *inquiry) placeOf(name string) (p place) {
	if !path.IsAbs(name) && name != "" {
		name = path.Join(in.container.WorkingDir, name)
	}
	if !path.IsAbs(name) {
		return p
	}

	p.path = path.Clean(name)
	for _, mount := range in.container.VolumeMounts {
		rest, holds := strings.CutPrefix(p.path+"/", strings.TrimSuffix(mount.MountPath, "/")+"/")
		if holds && len(mount.MountPath) > len(p.mount.MountPath) {
			p.mount, p.within = mount, path.Join(mount.SubPath, rest)
		}
	}

	volumes := in.Pod.Spec.Volumes
	if i := slices.IndexFunc(volumes, func(v corev1.Volume) bool { return v.Name == p.mount.Name }); i >= 0 {
		p.volume = &volumes[i]
		p.sources, p.defaultMode = in.sourcesOf(p.volume)
	}

	return p
}

func (in *inquiry) sourcesOf(v *corev1.Volume) (all []fileSource, defaultMode *int32) {
	switch {
	case v.ConfigMap != nil:
		return []fileSource{{in.local("ConfigMap", v.ConfigMap.Name), v.ConfigMap.Items}}, v.ConfigMap.DefaultMode
	case v.Secret != nil:
		return []fileSource{{in.local("Secret", v.Secret.SecretName), v.Secret.Items}}, v.Secret.DefaultMode
	case v.Projected == nil:
		return nil, nil
	}

	for _, source := range v.Projected.Sources {
		if from := source.ConfigMap; from != nil {
			all = append(all, fileSource{in.local("ConfigMap", from.Name), from.Items})
		}
		if from := source.Secret; from != nil {
			all = append(all, fileSource{in.local("Secret", from.Name), from.Items})
		}
	}

	return all, v.Projected.DefaultMode
}

// mode returns the mode of a file that the kubelet writes, and the field that decides it.
func (p place) mode() (mode int32, field string) {
	for _, source := range p.sources {
		for _, item := range source.items {
			if path.Clean(item.Path) == p.within && item.Mode != nil {
				return *item.Mode, "items[].mode"
			}
		}
	}

	return ptr.Deref(p.defaultMode, corev1.ConfigMapVolumeSourceDefaultMode), "defaultMode"
}

// provider returns the object behind the volume, if there is exactly one.
func (in *inquiry) provider(p place) kinds.ObjectName {
	switch {
	case len(p.sources) == 1 && p.volume.Projected == nil:
		return p.sources[0].ObjectName
	case p.volume != nil && p.volume.PersistentVolumeClaim != nil:
		return in.local("PersistentVolumeClaim", p.volume.PersistentVolumeClaim.ClaimName)
	default:
		return kinds.ObjectName{}
	}
}

// describeVolume returns "volume data (PVC data-0)".
func (in *inquiry) describeVolume(p place) string {
	provider := in.provider(p)
	source := strings.TrimSpace(strings.Replace(provider.Kind, "PersistentVolumeClaim", "PVC", 1) + " " + provider.Name)

	switch v := p.volume; {
	case v.EmptyDir != nil && v.EmptyDir.SizeLimit != nil:
		source = "emptyDir with sizeLimit " + v.EmptyDir.SizeLimit.String()
	case v.EmptyDir != nil:
		source = "emptyDir"
	case v.HostPath != nil:
		source = "hostPath " + v.HostPath.Path
	}

	return strings.TrimSuffix("volume "+p.volume.Name+" ("+source+")", " ()")
}
