# Starts an agent on the machine that ssh has reached. See dialSSH for the other side.
# The lines are joined with semicolons and quoted for any login shell, so each is a whole command
# without single quotes, backslashes and exclamation marks.
sudo=
[ "$(id -u)" = 0 ] || sudo="sudo -n"
$sudo true || { echo "the agent needs root: log in as root, or allow sudo without a password" >&2; exit 1; }
rift=$(command -v rift) && sum=$(sha256sum <"$rift")
set -- $SSH_CONNECTION
echo "rift-machine $(uname -sm) ${3:--} ${sum:--}"

# The size is 0 if the installed rift is the same as ours.
read -r size || exit
dir=$(mktemp -d "${TMPDIR:-/var/tmp}/rift-agent.XXXXXX") || exit
clean() { rm -rf "$dir"; }
trap clean EXIT
trap exit HUP INT PIPE TERM
receive() { timeout 900 head -c "$size" >"$rift" && [ "$(wc -c <"$rift")" = "$size" ]; }
[ "$size" = 0 ] || { rift=$dir/rift; receive && chmod 700 "$rift"; } || exit
echo rift-ready

# An agent that was killed could not remove what it made.
$sudo "$rift" agent || $sudo "$rift" sweep >/dev/null
