//go:build linux && amd64

package emulator

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestAKernelNeedsAnImageAndEachDriver(t *testing.T) {
	const needs = "kernel/9p.ko.xz: kernel/9pnet.ko.xz kernel/netfs.ko.xz\nkernel/9pnet_virtio.ko.xz: kernel/9pnet.ko.xz\nkernel/overlay.ko.xz:\n"
	root := make(fstest.MapFS)
	for name, text := range map[string]string{
		"lib/modules/6.1/modules.dep": needs, "lib/modules/6.1/modules.builtin": "kernel/virtio_pci.ko\nkernel/virtio_console.ko\n",
		"lib/modules/6.2-cloud/modules.dep": "kernel/overlay.ko:\n", "boot/vmlinuz-6.2-cloud": "",
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if k, ok := findKernel(root); ok {
		t.Errorf("found %+v", k)
	}
	root["boot/vmlinuz-6.1"] = new(fstest.MapFile)
	var want []string
	for _, name := range []string{"9pnet", "9pnet_virtio", "netfs", "9p", "overlay"} {
		want = append(want, "lib/modules/6.1/kernel/"+name+".ko.xz")
	}
	if k, ok := findKernel(root); !ok || k.image != "boot/vmlinuz-6.1" || !slices.Equal(k.modules, want) {
		t.Errorf("found %+v, want the modules %q", k, want)
	}
}
