/** The help dialog that lists the console's keyboard shortcuts. The `?` key opens it. */

import { Dialog } from "../components/dialog.tsx";
import { isHelpOpen } from "../state/shortcuts.ts";
import { text } from "../text/text.ts";

export function ShortcutsDialog() {
  const { shortcuts, files, file, selection, close } = text.value;
  const closeDialog = () => {
    isHelpOpen.value = false;
  };
  const rows: readonly (readonly [readonly string[], string])[] = [
    [["1", "2"], shortcuts.views],
    [["/"], files.search],
    [["u"], shortcuts.deposit],
    [["↑", "↓"], shortcuts.move],
    [["Enter"], shortcuts.open],
    [[shortcuts.space], shortcuts.select],
    [["Shift", "↑", "↓"], shortcuts.range],
    [["Ctrl", "A"], shortcuts.selectAll],
    [["v"], file.view],
    [["F2"], selection.rename],
    [["m"], selection.move],
    [["Delete"], shortcuts.delete],
    [["Esc"], shortcuts.close],
    [["?"], shortcuts.help],
  ];
  return (
    <Dialog title={shortcuts.title} onClose={closeDialog}>
      <dl class="keys">
        {rows.map(([names, meaning]) => (
          <div key={meaning}>
            <dt>
              {names.map((name) => (
                <kbd key={name}>{name}</kbd>
              ))}
            </dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
      <div class="dialog-actions">
        <button type="button" class="button" onClick={closeDialog}>
          {close}
        </button>
      </div>
    </Dialog>
  );
}
