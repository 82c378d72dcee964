// Dialogs, through which every change is made.

let noticeTimer;

// notify shows a message for a few seconds.
function notify(text) {
  const notice = document.querySelector("#notice");
  update(notice, text);
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => update(notice), 6000);
}

// openDialog shows a modal dialog and returns it.
function openDialog(...children) {
  const dialog = h("dialog", {}, children);
  dialog.ariaLabel = dialog.querySelector("h2").textContent;
  dialog.onclose = () => dialog.remove();
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

// ask opens a dialog for an action. If the user confirms, run is called with the values of the
// fields and returns a message. The focus starts on the first field or else on Cancel, so that a
// stray Enter destroys nothing.
function ask({ title, text, fields, verb, danger, run }) {
  async function submit(values) {
    try {
      notify(await run(values));
      dialog.close();
    } catch (error) {
      if (dialog.open) throw error;
      notify(error.message);
    } finally {
      refresh();
    }
  }
  const dialog = openDialog(form("stack", submit,
    h("h2", {}, title),
    text && h("p", {}, text),
    fields,
    row(button("Cancel", () => dialog.close()),
      h("button", { class: danger ? "primary danger" : "primary" }, verb))));
}

// showText opens a dialog with a text to read.
function showText(title, text) {
  const dialog = openDialog(h("div", { class: "stack" },
    h("h2", {}, title), h("pre", { tabindex: 0 }, text), row(button("Close", () => dialog.close()))));
}
