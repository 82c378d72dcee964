//go:build linux

package kube

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/internal/base/container/kubectl"
)

// explain adds the reasons why pods are not ready to a setup timeout.
func (h *Hosts) explain(ctx context.Context, err error) error {
	if ctx.Err() != context.DeadlineExceeded {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTime)
	defer cancel()
	h.mu.Lock()
	pods, reasons := h.candidates(), h.warnings()
	h.mu.Unlock()
	ready := 0
	for i, p := range pods[:min(len(pods), len(h.nodes))] {
		h.copyLog(ctx, h.nodes[i].name, p, false)
		if p.Ready() {
			ready++
		}
	}
	count := fmt.Sprintf("expected %d pods with labels %s, found %d, %d ready", len(h.nodes), h.labels(), len(pods), ready)
	return fmt.Errorf("%w: %s", err, strings.Join(slices.Insert(reasons, 0, count), "; "))
}

// warnings returns the last warning for each reason since the run began. The caller holds the lock.
func (h *Hosts) warnings() (lines []string) {
	seen := make(map[string]bool)
	for _, e := range slices.Backward(h.events) {
		if e.Type == "Warning" && !seen[e.Reason] && !e.CreationTimestamp.Before(h.lease.CreationTimestamp) {
			seen[e.Reason] = true
			lines = append(lines, fmt.Sprintf("%s %s: %s", e.InvolvedObject.Kind, e.InvolvedObject.Name, e.Message))
		}
	}
	return lines
}

// lacksImage reports whether the kubelet has failed to get the image of a pod's first container.
func lacksImage(p kubectl.Pod) bool {
	reasons := []string{"ErrImagePull", "ImagePullBackOff", "InvalidImageName"}
	return slices.Contains(reasons, p.Container("").State.Waiting.Reason)
}
