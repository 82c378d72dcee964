package kubectl

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// PodSpec describes a pod's containers and volumes.
type PodSpec struct {
	NodeName                   string
	HostNetwork, HostPID       bool
	Containers, InitContainers []ContainerSpec
	Volumes                    []Volume
}

// ContainerSpec describes a container of a pod.
type ContainerSpec struct {
	Name            string
	SecurityContext struct{ Privileged bool }
	VolumeMounts    []struct {
		Name     string
		ReadOnly bool
	}
}

// Volume is a volume of a pod.
type Volume struct {
	Name                  string
	HostPath              *struct{ Path string }
	PersistentVolumeClaim struct{ ClaimName string }
}

const useVolumes = "use emptyDir or a volume claim"

// CheckContained returns an error if the pod could change the files of its machine.
func (s PodSpec) CheckContained() error {
	if s.HostPID {
		return errors.New("hostPID would let it change the files of its machine; remove that field")
	}
	for _, c := range slices.Concat(s.InitContainers, s.Containers) {
		if c.SecurityContext.Privileged {
			return fmt.Errorf("container %s is privileged, so it could change the files of its machine; remove that field", c.Name)
		}
		for _, m := range c.VolumeMounts {
			for _, v := range s.Volumes {
				if v.Name == m.Name && v.HostPath != nil && !m.ReadOnly {
					return fmt.Errorf("container %s could change the files in %s on its machine; mount that hostPath with readOnly, or %s", c.Name, v.HostPath.Path, useVolumes)
				}
			}
		}
	}
	return nil
}

// CheckContained returns an error if an object asks for pods that could change existing files:
// those of their machine, or of a volume that the cluster already has.
func CheckContained(o Object) error {
	if err := checkContained(o["spec"]); err != nil {
		return fmt.Errorf("%s: %w", Title(o), err)
	}
	return nil
}

// checkContained checks a part of an object. A custom resource may have its pods anywhere.
func checkContained(part any) (err error) {
	switch part := part.(type) {
	case []any:
		for _, element := range part {
			err = errors.Join(err, checkContained(element))
		}
	case Object:
		var pod PodSpec
		switch {
		case part["containers"] != nil && convert(part, &pod) == nil:
			return pod.CheckContained()
		case part["hostPath"] != nil:
			return errors.New("hostPath would let it change the files of its machine; " + useVolumes)
		case part["accessModes"] != nil && Field[string](part, "volumeName") != "":
			return fmt.Errorf("it claims the existing volume %v, whose data the run could destroy; remove volumeName", part["volumeName"])
		}
		for _, name := range slices.Sorted(maps.Keys(part)) {
			err = errors.Join(err, checkContained(part[name]))
		}
	}
	return err
}

// convert copies a value into one of another type, through JSON.
func convert(from, to any) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}
