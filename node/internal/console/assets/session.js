// Logging in and out. The page hides what a user may not do, but it is the node that enforces it.

let session; // the answer to GET /v1/auth/self

const needsLogin = () => session.enabled && !session.user;

async function loadSession() {
  const token = sessionStorage.token;
  try {
    session = await get("auth/self");
  } catch (error) {
    if (!["unauthenticated", "token_expired"].includes(error.code)) throw error;
    if (sessionStorage.token === token) delete sessionStorage.token;
    notify("Your session has ended. Log in again.");
    session = await get("auth/self");
  }
}

async function logIn(json) {
  sessionStorage.token = (await call("POST", "auth/token", { json })).token;
  if (visit.name === "login") go(home);
  else navigate();
}

function logOut() {
  delete sessionStorage.token;
  navigate();
}

function account() {
  if (!session.enabled) return small("Authentication is off");
  return session.user ? row(session.user, button("Log out", logOut)) : link("Log in", "login");
}

views.set("login", {
  render: () => form("card stack login", logIn,
    h("h1", {}, "Log in"),
    !isSecureContext && banner("This connection is not encrypted.", "warn"),
    field("User", "user", { required: true, autofocus: true, autocomplete: "username" }),
    field("Password", "password", { required: true, type: "password", autocomplete: "current-password" }),
    h("button", { class: "primary" }, "Log in")),
});
