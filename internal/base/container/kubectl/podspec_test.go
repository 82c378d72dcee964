package kubectl

import (
	"strings"
	"testing"
)

func TestObjectsThatCouldChangeAMachinesFilesAreRefused(t *testing.T) {
	const hostPath = "volumes: [{name: v, hostPath: {path: /srv/kv}}]"
	for spec, want := range map[string]string{
		"{containers: [{name: a, volumeMounts: [{name: v}]}], " + hostPath + "}":                                         "files in /srv/kv",
		"{template: {spec: {containers: [], initContainers: [{name: a, volumeMounts: [{name: v}]}], " + hostPath + "}}}": "files in /srv/kv",
		"{containers: [{name: a, volumeMounts: [{name: v, readOnly: true}]}], " + hostPath + "}":                         "",
		"{containers: [{name: a, volumeMounts: [{name: v}]}], volumes: [{name: v, emptyDir: {}}]}":                       "",
		"{containers: [{name: a, securityContext: {privileged: true}}]}":                                                 "is privileged",
		"{containers: [{name: a, securityContext: {privileged: false}}]}":                                                "",
		"{containers: [{name: a}], hostPID: true}":                                                                       "hostPID",
		"{shards: [{storage: {hostPath: {path: /srv/kv}}}]}":                                                             "hostPath",
		"{accessModes: [ReadWriteOnce], volumeName: precious}":                                                           "existing volume precious",
		"{volumeClaimTemplates: [{spec: {accessModes: [ReadWriteOnce]}}]}":                                               "",
	} {
		objects, err := Parse([]byte("apiVersion: v1\nkind: Store\nmetadata: {name: kv}\nspec: " + spec))
		if err != nil {
			t.Fatal(err)
		}
		err = CheckContained(objects[0])
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "Store kv: ")) {
			t.Errorf("%s: error %v, want %q", spec, err, want)
		}
	}
}
