/** Says, in a form that gives somebody a folder, that its trash or version history holds files that have left it. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { purgeCommandFor } from "../../client/display/purge-command.ts";
import { useQuery } from "../components/async-hooks.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

export function LeftBehindNote({ prefix }: { readonly prefix: string }) {
  const { key, data, error } = useQuery(
    prefix,
    async (signal) => await client.peek()?.versions.sampleLeftBehind({ prefix, signal }),
  );
  if (key !== prefix) return null;
  const { names = [], isComplete = false } = error === undefined ? (data ?? {}) : {};
  const [example] = names;
  if (example === undefined && isComplete) return null;
  const { leftBehind: strings } = text.value.rules;
  return (
    <p class="caution">
      {example === undefined ? (
        strings.unchecked
      ) : (
        <>
          {strings.found(escapeUnprintable(example))} {strings.advice}{" "}
          <code>{escapeUnprintable(purgeCommandFor(prefix))}</code>
        </>
      )}
    </p>
  );
}
