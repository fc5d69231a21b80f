/** Names the first few files or folders that a dialog is about. */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { text } from "../../text/text.ts";

const maxNamed = 5;

export function NameList({ names }: { readonly names: readonly string[] }) {
  return (
    <ul class="named">
      {names.slice(0, maxNamed).map((name) => (
        <li key={name}>
          <bdi>{escapeUnprintable(name)}</bdi>
        </li>
      ))}
      {names.length > maxNamed && <li class="dim">{text.value.deposits.others(names.length - maxNamed)}</li>}
    </ul>
  );
}
