/** Tells the user, before a move or a rename, what becomes or stops being public, and which rules stay behind. */

import { topsOf } from "../../../client/operations/lists.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { foldersOf } from "../../state/files/batch.ts";
import { planRulesMove, type RulesMovePlan, warningsOf } from "../../state/files/move.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { text } from "../../text/text.ts";

interface PlannedMove {
  /** The new name of each file and folder. */
  readonly names: ReadonlyMap<string, string>;
  /** Undefined until the node has answered for these names. */
  readonly plan: RulesMovePlan | undefined;
  readonly error: unknown;
  /** Whether a warning may still appear. */
  /** Why the public folders, on which some warnings depend, could not be read. */
  readonly settingsError: unknown;
  readonly isPending: boolean;
}

export function usePlannedMove(names: ReadonlyMap<string, string>): PlannedMove {
  const key = JSON.stringify(foldersOf(names));
  const { key: answered, data, error } = useQuery(key, (signal) => planRulesMove(names, signal));
  const plan = answered === key && error === undefined ? data : undefined;
  const tops = [...topsOf([...names].flat())];
  const topsKey = JSON.stringify(tops);
  const settings = useQuery(topsKey, async (signal) =>
    tops.length === 0 ? undefined : await readSettings(tops, signal),
  );
  const isPending = (plan === undefined && error === undefined) || settings.key !== topsKey;
  return { names, plan, error, settingsError: settings.error, isPending };
}

export function MoveWarnings({ names, plan, error: planError, settingsError: error }: PlannedMove) {
  const { moveWarnings, rulesStay, denialStays } = text.value.actions;
  const warnings = [
    ...warningsOf(names).map((warning) => moveWarnings[warning]),
    ...(plan?.leavesDenial ? [denialStays] : []),
    ...(plan?.leavesLinks ? [text.value.folderLinks.stays] : []),
    ...(plan?.reasons ?? []).map((reason) => rulesStay[reason]),
  ];
  return (
    <>
      <div class="dry-run" role="status">
        {warnings.map((warning) => (
          <p key={warning} class="caution">
            {warning}
          </p>
        ))}
      </div>
      <ErrorMessage error={error ?? planError} />
    </>
  );
}
