/** Tells the user, before a move or a rename, that files would become public or leave their folder's settings behind. */

import { useQuery } from "../../components/async-hooks.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { warningsOf } from "../../state/files/move.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { text } from "../../text/text.ts";

/** `names` has the new name of each file and folder. */
export function MoveWarnings({ names }: { readonly names: ReadonlyMap<string, string> }) {
  const { error } = useQuery("settings", readSettings);
  return (
    <>
      <div class="dry-run" role="status">
        {warningsOf(names).map((warning) => (
          <p key={warning} class="caution">
            {text.value.actions.moveWarnings[warning]}
          </p>
        ))}
      </div>
      <ErrorMessage error={error} />
    </>
  );
}
