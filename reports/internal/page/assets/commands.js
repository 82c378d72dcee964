// The commands on this page work in the report's directory, which they call ".". Opened from disk,
// the page knows its own path. With that, they work in any directory.
function nameFolder() {
  if (location.protocol !== "file:" || location.host !== "") return;
  const { program, run, home } = document.documentElement.dataset;
  const here = decodeURIComponent(location.pathname).replace(/\/[^/]*$/, "");
  const folder = here.replace(/\/latest$/, "/" + run); // store/latest will soon link to another run
  const quoted = /^[\w.:/,=+@%-]+$/.test(folder) ? folder : "'" + folder.replaceAll("'", "'\\''") + "'";
  const moved = home && home !== folder; // the program's path may be that of another machine
  for (const command of document.querySelectorAll(".commands:not(.anywhere) code")) {
    const words = [...command.children];
    if (words[0]?.textContent === "rift" && !moved) words[0].textContent = program;
    if (words.at(-1)?.textContent === ".") words.at(-1).textContent = quoted;
  }
  for (const note of document.querySelectorAll(".in-folder")) note.hidden = true;
}
nameFolder();
