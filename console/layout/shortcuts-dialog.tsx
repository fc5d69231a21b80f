/** The help dialog that lists the console's keyboard shortcuts. The `?` key opens it. */

import { CloseAction, Dialog } from "../components/dialog.tsx";
import { pages } from "../state/pages.ts";
import { isHelpOpen } from "../state/shortcuts.ts";
import { text } from "../text/text.ts";

type Shortcut = readonly [keys: readonly string[], meaning: string];

function shortcutGroups(): readonly (readonly [title: string, shortcuts: readonly Shortcut[]])[] {
  const { shortcuts, nav, files, file, selection } = text.value;
  const toPages = pages.value.toSorted((a, b) => a.key.localeCompare(b.key));
  return [
    [
      shortcuts.groups.pages,
      [...toPages.map(({ key, view }): Shortcut => [[key], nav[view]]), [["?"], shortcuts.help]],
    ],
    [
      shortcuts.groups.folder,
      [
        [["/"], files.search],
        [["g"], text.value.grid.switchLayout],
        [["n"], text.value.actions.newFolder.title],
        [["u"], shortcuts.deposit],
        [["↑", "↓"], shortcuts.move],
        [["Enter"], shortcuts.open],
        [["v"], file.view],
      ],
    ],
    [
      shortcuts.groups.selection,
      [
        [[shortcuts.space], shortcuts.select],
        [["Shift", "↑", "↓"], shortcuts.range],
        [["Ctrl", "A"], shortcuts.selectAll],
        [["Esc"], shortcuts.close],
      ],
    ],
    [
      shortcuts.groups.selected,
      [
        [["Shift", "F10"], shortcuts.menu],
        [["F2"], selection.rename],
        [["m"], selection.move],
        [["c"], selection.copy],
        [["Delete"], shortcuts.delete],
      ],
    ],
  ];
}

export function ShortcutsDialog() {
  const { shortcuts } = text.value;
  const closeDialog = () => {
    isHelpOpen.value = false;
  };
  return (
    <Dialog title={shortcuts.title} onClose={closeDialog}>
      <div class="shortcuts">
        {shortcutGroups().map(([title, rows]) => (
          <section key={title}>
            <h3>{title}</h3>
            <dl class="keys">
              {rows.map(([names, meaning]) => (
                <div key={meaning}>
                  <dt>{meaning}</dt>
                  <dd>
                    {names.map((name) => (
                      <kbd key={name}>{name}</kbd>
                    ))}
                  </dd>
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
      <CloseAction onClose={closeDialog} />
    </Dialog>
  );
}
