package main

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
)

const (
	authDone  = "users and roles are at revision {{.auth_revision}}\n"
	needsRoot = "\n\nWith authentication on, this requires the root role; see \"clusterctl login\"." + changeHelp
)

func (a *app) authCommand() *cobra.Command {
	return group(&cobra.Command{
		Use: "auth", Short: "Show, enable or disable authentication",
		Long: `A new cluster accepts requests from anyone. After "auth enable", every request needs a token from "clusterctl login".
Add a user with the root role first.`,
		Example: `  clusterctl user add root --role root
  clusterctl auth enable
  clusterctl login root`,
	},
		a.remote(remote{
			use: "status", short: "Show whether authentication is on",
			long:    "Status shows whether requests need a token.",
			example: "  clusterctl auth status",
			request: route(http.MethodGet, "/v1/auth"), text: "authentication is {{if .enabled}}on{{else}}off{{end}}\n",
		}),
		a.remote(remote{
			use: "enable", short: "Turn authentication on",
			long:    "Enable turns authentication on, so that every request needs a token. Existing tokens become invalid." + needsRoot,
			example: "  clusterctl auth enable",
			request: route(http.MethodPost, "/v1/auth/enable"), text: authDone,
		}),
		a.remote(remote{
			use: "disable", short: "Turn authentication off",
			long:    "Disable turns authentication off, so that requests no longer need a token." + needsRoot,
			example: "  clusterctl auth disable",
			request: route(http.MethodPost, "/v1/auth/disable"), text: authDone,
		}))
}

func (a *app) userCommand() *cobra.Command {
	return group(&cobra.Command{
		Use: "user", Short: "List, add, change and delete users",
		Long: "A user has a password for logging in, and roles that grant permissions. See docs/node/security.md.",
		Example: `  clusterctl user add ann --role entry
  clusterctl user list`,
	},
		a.remote(remote{
			use: "list", short: "List the users and their roles",
			long:    "List shows the users and their roles." + needsRoot,
			example: "  clusterctl user list",
			request: route(http.MethodGet, "/v1/auth/users"), text: "USER\tROLES\n{{range .users}}{{.user}}\t{{join .roles}}\n{{end}}",
		}),
		a.addUserCommand(), a.passwordCommand(),
		a.remote(remote{
			use: "delete USER", short: "Delete a user",
			long:      "Delete removes a user and invalidates the user's tokens." + needsRoot,
			example:   "  clusterctl user delete ann",
			arguments: []string{"USER"}, request: route(http.MethodDelete, "/v1/auth/users/%s"), text: authDone,
		}),
		a.remote(remote{
			use: "grant USER ROLE", short: "Grant a role to a user",
			long:      "Grant gives a user a role. This also applies to tokens already issued." + needsRoot,
			example:   "  clusterctl user grant ann entry",
			arguments: []string{"USER", "ROLE"}, request: route(http.MethodPut, "/v1/auth/users/%s/roles/%s"), text: authDone,
		}),
		a.remote(remote{
			use: "revoke USER ROLE", short: "Revoke a role from a user",
			long:      "Revoke removes a role from a user. This also applies to tokens already issued." + needsRoot,
			example:   "  clusterctl user revoke ann entry",
			arguments: []string{"USER", "ROLE"}, request: route(http.MethodDelete, "/v1/auth/users/%s/roles/%s"), text: authDone,
		}),
		a.remote(remote{
			use: "sign-out USER", short: "Invalidate all of a user's tokens",
			long:      "Sign-out invalidates all of a user's tokens." + needsRoot,
			example:   "  clusterctl user sign-out ann",
			arguments: []string{"USER"}, request: route(http.MethodPost, "/v1/auth/users/%s/sign-out"), text: authDone,
		}))
}

const passwordHelp = "\nIt prompts for the password, or reads the first line of standard input if that is not a terminal."

func (a *app) addUserCommand() *cobra.Command {
	var roles []string
	c := a.remote(remote{
		use: "add USER", short: "Add a user, or replace its password and roles",
		long: "Add creates a user with a password and roles. If the user exists, both are replaced." + passwordHelp + needsRoot,
		example: `  clusterctl user add root --role root
  clusterctl user add ann --role entry --role guest < password.txt`,
		arguments: []string{"USER"}, text: authDone,
		request: func(args []string) (request, error) {
			return a.userRequest(args[0], map[string]any{"roles": append([]string{}, roles...)})
		},
	})
	c.Flags().StringArrayVar(&roles, "role", nil, "a role for the user; may be repeated")
	return c
}

func (a *app) passwordCommand() *cobra.Command {
	return a.remote(remote{
		use: "password USER", short: "Change a user's password",
		long: "Password changes a user's password and invalidates the user's tokens. Users may change their own password." +
			passwordHelp + changeHelp,
		example: "  clusterctl user password ann", arguments: []string{"USER"}, text: authDone,
		request: func(args []string) (request, error) { return a.userRequest(args[0], map[string]any{}) },
	})
}

// userRequest returns a request that changes a user. It asks for the password and adds it to body.
func (a *app) userRequest(name string, body map[string]any) (request, error) {
	password, err := a.password("New password for " + name)
	if err != nil {
		return request{}, err
	}
	body["password"] = password
	b, err := json.Marshal(body)
	return request{method: http.MethodPut, path: "/v1/auth/users/" + url.PathEscape(name), body: string(b)}, err
}

func (a *app) roleCommand() *cobra.Command {
	return group(&cobra.Command{
		Use: "role", Short: "List, add and delete roles",
		Long: `A role is a set of permissions to read or write the keys with a prefix. "{user}" in a prefix stands for the user's name.
The root role is built in and has all permissions.`,
		Example: `  clusterctl role add entry --read "entry/{user}/"
  clusterctl role list`,
	},
		a.remote(remote{
			use: "list", short: "List the roles and their permissions",
			long:    "List shows the roles and their permissions." + needsRoot,
			example: "  clusterctl role list",
			request: route(http.MethodGet, "/v1/auth/roles"),
			text: `ROLE	MAY	KEYS
{{range .roles}}{{$role := .role}}{{range .permissions}}{{$role}}	{{.access}}	{{if .key}}{{.key}}{{else if .from}}{{.from}} to {{.to}}{{else}}{{.prefix}}*{{end}}
{{else}}{{$role}}	nothing	-
{{end}}{{end}}`,
		}),
		a.addRoleCommand(),
		a.remote(remote{
			use: "delete ROLE", short: "Delete a role",
			long:      "Delete removes a role, and revokes it from all users." + needsRoot,
			example:   "  clusterctl role delete entry",
			arguments: []string{"ROLE"}, request: route(http.MethodDelete, "/v1/auth/roles/%s"), text: authDone,
		}))
}

func (a *app) addRoleCommand() *cobra.Command {
	prefixes := map[string]*[]string{"read": {}, "write": {}, "read-write": {}}
	c := a.remote(remote{
		use: "add ROLE", short: "Add a role, or replace its permissions",
		long: "Add creates a role with the permissions in the flags, each of which may be repeated.\n" +
			"If the role exists, its permissions are replaced." + needsRoot,
		example: `  clusterctl role add core --read "" --write status/ --write users/
  clusterctl role add entry --read "entry/{user}/"`,
		arguments: []string{"ROLE"}, text: authDone,
		request: func(args []string) (request, error) {
			permissions := []map[string]string{}
			for _, access := range []string{"read", "write", "read-write"} {
				for _, prefix := range *prefixes[access] {
					permissions = append(permissions, map[string]string{"prefix": prefix, "access": access})
				}
			}
			b, err := json.Marshal(map[string]any{"permissions": permissions})
			return request{method: http.MethodPut, path: "/v1/auth/roles/" + url.PathEscape(args[0]), body: string(b)}, err
		},
	})
	for access, list := range prefixes {
		c.Flags().StringArrayVar(list, access, nil, "grant "+strings.Replace(access, "-", " and ", 1)+" access to keys with this prefix; empty means all keys")
	}
	return c
}
