package mask

import (
	"regexp"
	"strings"
	"time"
)

// What a string is for decides whether an export may mask it: free text can go, but what links objects has to stay.

// builtInGroups are those of Kubernetes itself, without ".k8s.io". Gateways and VolumeSnapshots have that suffix too.
var builtInGroups = oneOf("admissionregistration apiextensions apiregistration authentication authorization certificates coordination " +
	"discovery events flowcontrol.apiserver internal.apiserver networking node rbac.authorization resource scheduling storage storagemigration")

func isCustomResource(object map[string]any) bool {
	apiVersion, _ := object["apiVersion"].(string)
	group, _, _ := strings.Cut(apiVersion, "/")

	return strings.Contains(group, ".") && !builtInGroups[strings.TrimSuffix(group, ".k8s.io")]
}

// MayQuote reports whether a field with this name is free text, rather than a name or one of a few values.
func MayQuote(field string) bool {
	_, last := lastWords(field)
	return !nameWords[last] && !enumWords[last]
}

var (
	// freeMaps have keys that users choose, and freeFields are the other free text of built-in kinds.
	freeMaps   = oneOf("annotations data binaryData stringData parameters options volumeAttributes attachmentMetadata secureJsonData")
	freeFields = oneOf("value args command message note description workingDir mountOptions url repository default example")
	byteFields = oneOf("request certificate pkixPublicKey proofOfPossession stubPKCS10Request")

	// nameWords end the names of fields that identify something, and enumWords those with one of a few values.
	nameWords = oneOf("name names namespace namespaces kind kinds group groups uid image images finalizers manager ref refs class")
	enumWords = oneOf("type types status phase state reason health policy mode modes protocol operator operation effect strategy action " +
		"from version subresource scheme")
	// namedThings may come before "name" in a reference of a custom resource: secretName, but not customerName.
	namedThings = oneOf("generate secret map service account class node pod container claim volume snapshot content cluster controller " +
		"section release credential issuer resource port driver")

	// Annotations of these domains that end in these words are references, or say how an object is handled.
	systemDomain    = regexp.MustCompile(`^(?:[\w.-]+\.)?(?:kubernetes\.io|k8s\.io|helm\.sh|cert-manager\.io|istio\.io|linkerd\.io|openshift\.io)/`)
	annotationWords = oneOf("name namespace uid kind group class provisioner node by to from issuer secret source policy hook inject " +
		"redirection type protocol history scc")

	inIdentifier = inPath.with(":@*+,")
	scalarText   = regexp.MustCompile(`^(?:(?i:true|false|yes|no)|-?\d{1,5}(?:\.\d{1,3})?(?:[mkMGT%]|[KMGTP]i)?|(?:\d{1,5}(?:ms|[smhd]))+)$`)
)

func (n *node) inFreeMap() bool { return n.fields != nil && freeMaps[n.parent.name] }

func (n *node) isDataOf(kind string) bool {
	in := n.parent.name
	return n.kind == kind && (in == "data" || in == "binaryData" || in == "stringData")
}

// isBytes reports whether the object only decodes if the value is base64.
func (n *node) isBytes() bool {
	if n.inFreeMap() {
		return n.parent.name == "binaryData"
	}
	return n.name == "caBundle" || byteFields[n.name] && strings.HasSuffix(n.kind, "Request")
}

func (n *node) isArgument() bool { return n.list != nil && (n.name == "args" || n.name == "command") }

// label returns what the value is called: by its field, its variable, or the flag before it.
func (n *node) label() string {
	if n.name == "value" {
		if variable, ok := n.fields["name"].(string); ok {
			return variable
		}
	}
	if n.list != nil && n.index > 0 && !isFlag(n.text) {
		if flag, _ := n.list[n.index-1].(string); isFlag(flag) && !strings.Contains(flag, "=") {
			return flag
		}
	}

	return n.name
}

// isIdentifier reports whether a value is a name, reference, label, selector, image, time or enumerated value.
func (n *node) isIdentifier(custom bool) bool {
	before, last := lastWords(n.name)
	_, parent := lastWords(n.parent.name)
	oneWord := inIdentifier.after(n.text, 0, len(n.text)) == len(n.text)

	switch {
	case n.parent.name == "annotations":
		return oneWord && annotationWords[last] && systemDomain.MatchString(n.name)
	case n.inFreeMap():
		return oneWord && strings.HasPrefix(n.name, "csi.storage.k8s.io/")
	case n.parent.name == "metadata" && nameWords[last], last == "selector":
		return true
	case !oneWord:
		return false
	case parent == "labels", parent == "selector", n.fields["effect"] != nil, n.isInRequirement(), last == "image", last == "uid", isTime(n.text):
		return true
	case !custom:
		isFree := freeFields[n.name] || n.name == "path" && n.parent.name == "httpGet"
		return !isFree && (nameWords[last] || last == "id" || last == "key" || !isGenerated(n.text))
	case isGenerated(n.text):
		return n.name == "name" && nameOfSecret(n.text)
	case last == "name":
		return before == "" || namedThings[before]
	case n.name == "key":
		return n.fields["name"] != nil || n.fields["operator"] != nil || parent == "ref"
	case enumWords[last]:
		return only(n.text, lower+upper) || last == "version" || n.parent.name == "conditions"
	default:
		return nameWords[last]
	}
}

func (n *node) isInRequirement() bool {
	owner := n.parent
	if n.list != nil {
		owner = owner.parent
	}
	return owner.name == "matchExpressions" || owner.name == "matchFields"
}

func isTime(s string) bool {
	if len(s) < len("2006-01-02T15:04:05Z") || s[len(time.DateOnly)] != 'T' {
		return false
	}

	_, err := time.Parse(time.RFC3339, s)
	return err == nil
}

// strictSpan returns the part of a value that a strict export masks. It may be empty.
func (n *node) strictSpan(custom bool) span {
	all := span{0, len(n.text)}
	isLiteral := n.name == "value" && (n.parent.name == "env" || n.parent.name == "httpHeaders")

	switch {
	case n.isDataOf("ConfigMap"), isLiteral:
		return all
	case n.isArgument():
		return span{n.keptOfArgument(), len(n.text)}
	case !custom && n.parent.name != "annotations":
		return span{}
	case n.isIdentifier(custom), scalarText.MatchString(n.text), isTime(n.text), isPublic(decodedOrSame(n.text)):
		return span{}
	default:
		return all
	}
}

var flagName = regexp.MustCompile(`^(?:--?[a-z][a-z0-9._-]*=|--[a-z.-]*$|-[a-zA-Z]$)`)

// keptOfArgument returns the length of a program's or a flag's name. Without those, the audit would take flags for unset.
func (n *node) keptOfArgument() int {
	if n.name == "command" && n.index == 0 && inPath.after(n.text, 0, len(n.text)) == len(n.text) {
		return len(n.text)
	}
	return len(flagName.FindString(n.text))
}
