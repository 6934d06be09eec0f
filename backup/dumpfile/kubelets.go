package dumpfile

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/util/workqueue"

	"fathom/cluster"
	"fathom/cluster/typed"
	"fathom/internal/coverage"
	"fathom/watchers"
	"fathom/watchers/dump"
)

const (
	kubeletRequests = 8 // at once
	maxLogBytes     = 4 << 20
	logResource     = "pods/log"
	configzResource = "nodes/proxy"
)

// noteAttachments remembers what kubelets are asked for later: a list that waited for them would expire.
func (c *collector) noteAttachments(r cluster.Resource, o *unstructured.Unstructured) {
	if r.FullName() == "nodes" {
		c.nodes = append(c.nodes, o.GetName())
	}
	if r.FullName() != "pods" || c.LogLines == 0 {
		return
	}

	for _, field := range []string{"initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"} {
		for _, status := range watchers.ObjectsAt(o.Object, "status", field) {
			name := dump.LogName{Namespace: o.GetNamespace(), Pod: o.GetName(), Container: watchers.TextAt(status, "name")}
			_, waiting, _ := unstructured.NestedFieldNoCopy(status, "state", "waiting")
			_, ranBefore, _ := unstructured.NestedFieldNoCopy(status, "lastState", "terminated")

			if !waiting || ranBefore {
				c.logs = append(c.logs, name)
			}
			if ranBefore {
				name.Previous = true
				c.logs = append(c.logs, name)
			}
		}
	}
}

// collectFiles adds the files that fetch returns, and counts them. fetch returns no path for one that is missing.
func (c *collector) collectFiles(ctx context.Context, what string, count int, fetch func(i int) (path string, content []byte)) (written int) {
	var mu sync.Mutex
	done := 0

	// It goes on after ctx has ended, so that each missing file is a gap.
	workqueue.ParallelizeUntil(context.WithoutCancel(ctx), kubeletRequests, count, func(i int) {
		path, content := fetch(i)

		mu.Lock()
		defer mu.Unlock()

		if path != "" {
			c.archive.add(dump.RootDir+"/"+path, content)
			written++
		}
		done++
		c.report("%d/%d %s", done, count, what)
	})

	return written
}

func (c *collector) collectLogs(ctx context.Context) int {
	return c.collectFiles(ctx, "logs", len(c.logs), func(i int) (string, []byte) {
		name := c.logs[i]

		text, err := c.readLog(ctx, name)
		if err != nil {
			gap := watchers.GapOf(logResource, cmp.Or(context.Cause(ctx), err))
			gap.Optional = apierrors.IsBadRequest(err) // the kubelet no longer has the container
			coverage.Record(ctx, gap)
			return "", nil
		}

		suffix := ".log"
		if name.Previous {
			suffix = ".previous.log"
		}
		return "logs/" + name.Namespace + "/" + name.Pod + "/" + name.Container + suffix, c.maskLog(string(text))
	})
}

func (c *collector) readLog(ctx context.Context, name dump.LogName) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, watchers.RequestTimeout)
	defer cancel()

	options := &corev1.PodLogOptions{Container: name.Container, Previous: name.Previous, TailLines: &c.LogLines, Timestamps: true}
	body, err := typed.CoreV1(c.client).Pods(name.Namespace).GetLogs(name.Pod, options).Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()

	text, cut, err := readEnd(body, maxLogBytes)
	if cut {
		why := fmt.Sprintf("only the last %d MiB of a log are kept", maxLogBytes>>20)
		coverage.Record(ctx, coverage.Gap{Resource: logResource, Level: coverage.NotCollected, Why: why})
	}

	return text, err
}

// readEnd returns the whole lines in the last bytes of a stream.
func readEnd(r io.Reader, limit int) (text []byte, cut bool, err error) {
	var end bytes.Buffer

	for err == nil {
		_, err = io.CopyN(&end, r, int64(limit/4))
		if excess := end.Len() - limit; excess > 0 {
			end.Next(excess)
			cut = true
		}
	}
	if err != io.EOF {
		return nil, false, err
	}

	text = end.Bytes()
	if cut {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, cut, nil
}

// maskLog sets the timestamps aside, which would hide the structure of a secret of several lines.
func (c *collector) maskLog(text string) []byte {
	var timestamps, lines []string

	for line := range strings.Lines(text) {
		timestamp := line[:strings.IndexByte(line, ' ')+1]
		if _, err := time.Parse(time.RFC3339Nano, strings.TrimSpace(timestamp)); err != nil {
			timestamp = ""
		}

		timestamps = append(timestamps, timestamp)
		lines = append(lines, strings.TrimSuffix(line[len(timestamp):], "\n"))
	}

	var masked bytes.Buffer
	for i, line := range c.exporter.Log(lines) {
		masked.WriteString(timestamps[i] + line + "\n")
	}

	return masked.Bytes()
}

func (c *collector) collectKubelets(ctx context.Context) int {
	return c.collectFiles(ctx, "kubelets", len(c.nodes), func(i int) (string, []byte) {
		text, err := c.readConfigz(ctx, c.nodes[i])
		if err != nil {
			gap := watchers.GapOf(configzResource, cmp.Or(context.Cause(ctx), err))
			gap.Optional = true // a node that is down is a reason to take a dump
			coverage.Record(ctx, gap)
			return "", nil
		}

		return "kubelets/" + c.nodes[i] + "/configz.json", text
	})
}

func (c *collector) readConfigz(ctx context.Context, node string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*cluster.CallTimeout)
	defer cancel()

	answer := c.client.Core().Get().Resource("nodes").Name(node).SubResource("proxy", "configz").Do(ctx)
	text, err := answer.Raw()
	if err != nil {
		return nil, answer.Error() // in the server's words
	}

	var config map[string]any
	if utiljson.Unmarshal(text, &config) != nil {
		return nil, fmt.Errorf("the configz response from %s is not JSON", node)
	}

	c.exporter.Object(config)
	return encode(config)
}
