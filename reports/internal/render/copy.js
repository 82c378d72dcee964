// copy puts a text on the clipboard, and says so on a button.
async function copy(text, button) {
  const before = button.textContent;
  try {
    await navigator.clipboard.writeText(text);
  } catch { // a page from a file may have no clipboard
    const area = Object.assign(document.createElement("textarea"), { value: text });
    document.body.append(area);
    area.select();
    document.execCommand("copy");
    area.remove();
  }
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = before), 1200);
}

for (const button of document.querySelectorAll(".commands .copy")) button.onclick = () => copy(button.previousElementSibling.textContent, button);
