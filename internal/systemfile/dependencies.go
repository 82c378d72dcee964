package systemfile

import (
	"fmt"
	"os"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/objectstore/control"
	"rift/nemesis"
)

// serviceFields are those of a role that Rift provides.
var serviceFields = []yamlconf.Field[Role]{
	yamlconf.NewField("service", yamlconf.OneOf("s3"), func(r *Role, v string) { r.Service = v },
		fmt.Sprintf("makes this role Rift's S3 service, on port %d; it then has no other field than buckets", control.S3Port)),
	yamlconf.NewField("buckets", yamlconf.List("a list of bucket names", bucketName), func(r *Role, v []string) { r.Buckets = v },
		"the empty buckets with which that service starts; default: none"),
}

var bucketName = yamlconf.Matching("3 to 63 lowercase letters, digits, . and -", `[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]`)

func (r Role) isService() bool { return r.Service != "" }

// ObjectStore returns the name of the role that is the S3 service, or "".
func (f File) ObjectStore() string { return lists.First(f.Roles, Role.isService).Name }

// NodeLimit returns the largest size of the cluster, or 0 if there is no limit. That size includes
// the S3 service, which MaxNodes does not count.
func (f File) NodeLimit() int {
	if f.MaxNodes == 0 {
		return 0
	}
	return f.MaxNodes + lists.Count(f.Roles, Role.isService)
}

// ObjectKinds returns the kinds of fault that the file's S3 service has, if there is one.
func (f File) ObjectKinds() []string {
	if f.ObjectStore() == "" {
		return nil
	}
	return lists.Map(nemesis.ObjectKinds, func(k nemesis.Kind) string { return k.Name })
}

// ObjectVariables returns the variables that point the usual SDKs to the S3 service at an address,
// and keep them from looking for real credentials. It returns nil if the file has no such service.
func (f File) ObjectVariables(address string) map[string]string {
	if f.ObjectStore() == "" {
		return nil
	}
	const region = "us-east-1"
	url := fmt.Sprintf("http://%s:%d", address, control.S3Port)
	return map[string]string{
		"AWS_ENDPOINT_URL": url, "AWS_ENDPOINT_URL_S3": url, "AWS_ENDPOINT": url, "AWS_ALLOW_HTTP": "true",
		"AWS_ACCESS_KEY_ID": "made-up-id", "AWS_SECRET_ACCESS_KEY": "made-up-key", "AWS_REGION": region, "AWS_DEFAULT_REGION": region,
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	}
}

// service completes a role that Rift provides.
func (r *reader) service(f *File, role *Role, at string) {
	r.forbid(at, yamlconf.Names(slices.Concat(roleFields, storeFields)), "not allowed with service: Rift runs this role itself")
	switch field := yamlconf.Join(at, "service"); {
	case role.Name == f.Clients:
		r.Errorf(field, "clients cannot connect to this role: add one for the store that uses it")
	case role.Name != f.ObjectStore():
		r.Errorf(field, "%s is already the S3 service: add more buckets to it", f.ObjectStore())
	case !slices.Contains(f.Exempt, role.Name):
		f.Dependencies = lists.AddOnce(f.Dependencies, role.Name)
	}
	role.Nodes, role.Ports = 1, Ports{control.S3Port, control.S3Port}
	role.defaults()
}

// Spared returns the roles whose nodes no fault hits.
func (f File) Spared() []string { return slices.Concat(f.Exempt, f.Dependencies) }

// spared checks those roles.
func (r *reader) spared(f *File) {
	for i, name := range f.Exempt {
		f.Exempt[i] = r.roleName(f, "exempt", name)
	}
	for i, name := range f.Dependencies {
		if f.Dependencies[i] = r.roleName(f, "dependencies", name); slices.Contains(f.Exempt, f.Dependencies[i]) {
			r.Errorf("dependencies", "%s is also exempt: list it in only one of the two", name)
		}
	}
	field := lists.First([]string{"exempt", "dependencies"}, r.Has)
	if field != "" && len(f.Spared()) > 0 && !slices.ContainsFunc(f.Roles, func(role Role) bool { return !slices.Contains(f.Spared(), role.Name) }) {
		r.Errorf(field, "must leave at least one role for faults to hit")
	}
}
