/** Shows commands for the user to paste into a shell, with a button that copies them. */

import { CopyButton } from "../components/copy-button.tsx";

export function ShellCommands({ commands, label }: { readonly commands: string; readonly label: string }) {
  return (
    <div class="shell-commands">
      <pre>
        {commands.split("\n").map((line) => (
          <span key={line}>{`${line}\n`}</span>
        ))}
      </pre>
      <CopyButton value={commands} label={label} />
    </div>
  );
}
