package kubelab

import (
	"bytes"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/container/selfimage"
)

func TestStoppedOperatorReplacesNoPod(t *testing.T) {
	l := newLab(t)
	var image strings.Builder
	name, written := selfimage.Write(&image)
	install, read := os.ReadFile("testdata/operator/install.yaml")
	if err := errors.Join(written, read); err != nil {
		t.Fatal(err)
	}
	l.cluster("import", l.file("operator.tar", image.String()))
	l.kubectl("apply", "--filename", l.file("install.yaml", strings.Replace(string(install), "IMAGE", name, 1)))
	defer l.kubectl("delete", "--cascade=foreground", "deployment/operator")
	l.kubectl("rollout", "status", "deployment/operator")

	run := l.valid("at 1s stop-operator for 12s\nat 4s delete-pod n1 for 1s", "testdata/operator/system.yaml", "--nodes", "1", "--time", "25s")
	replaced, resumed := l.event(run, "n1", history.EventNewPod, "").Time, step(run, 1, history.StepHeal).Time
	if replaced < resumed {
		t.Errorf("the pod was replaced at %s, but the operator was stopped until %s", replaced, resumed)
	}
}

// operate is an operator that keeps one pod for the Store of its namespace. Each has a new name.
func operate() {
	for range time.Tick(500 * time.Millisecond) {
		store := request(http.MethodGet, "/apis/rift.test/v1", "stores/store", nil)
		pods := request(http.MethodGet, "/api/v1", "pods?labelSelector=app%3Dstore", nil)
		metadata := kubectl.Field[kubectl.Object](store, "metadata")
		if store["kind"] != "Store" || metadata["deletionTimestamp"] != nil || len(kubectl.Field[[]any](pods, "items")) > 0 {
			continue
		}
		owner := kubectl.Object{"apiVersion": "rift.test/v1", "kind": "Store", "name": "store", "uid": metadata["uid"]}
		request(http.MethodPost, "/api/v1", "pods", kubectl.Object{
			"metadata": kubectl.Object{"generateName": "store-", "labels": kubectl.Labels{"app": "store"}, "ownerReferences": []any{owner}},
			"spec":     store["spec"],
		})
	}
}

// request calls the API server from the operator's pod.
func request(method, group, resource string, body kubectl.Object) (answer kubectl.Object) {
	const account = "/var/run/secrets/kubernetes.io/serviceaccount/"
	os.Setenv("SSL_CERT_FILE", account+"ca.crt")
	url := "https://kubernetes.default.svc" + group + "/namespaces/" + string(must(os.ReadFile(account+"namespace"))) + "/" + resource
	r := must(http.NewRequest(method, url, bytes.NewReader(must(json.Marshal(body)))))
	r.Header.Set("Authorization", "Bearer "+string(must(os.ReadFile(account+"token"))))
	got := must(http.DefaultClient.Do(r))
	defer got.Body.Close()
	err := json.NewDecoder(got.Body).Decode(&answer)
	return must(answer, err)
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
