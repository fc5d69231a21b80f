/** Tells the user, before a move or a rename, what becomes or stops being public, and what stays behind. */

import { type BucketMoveWarning, bucketMoveWarnings } from "../../../client/display/bucket-move.ts";
import { isBucketFolder } from "../../../client/operations/bucket-move.ts";
import { topsOf } from "../../../client/operations/lists.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { foldersOf } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import {
  type MovedBuckets,
  planRulesMove,
  type RulesMovePlan,
  readMovedBuckets,
  warningsOf,
} from "../../state/files/move.ts";
import { locale } from "../../state/preferences.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { text } from "../../text/text.ts";

interface PlannedMove {
  /** The new name of each file and folder. */
  readonly names: ReadonlyMap<string, string>;
  /** Undefined until the node has answered for these names. */
  readonly plan: RulesMovePlan | undefined;
  readonly error: unknown;
  /** Why the public folders, on which some warnings depend, could not be read. */
  readonly settingsError: unknown;
  /** Whether a warning may still appear. */
  readonly isPending: boolean;
  readonly movedBuckets: MovedBuckets | undefined;
}

export function usePlannedMove(entries: readonly Entry[], names: ReadonlyMap<string, string>): PlannedMove {
  const key = JSON.stringify(foldersOf(names));
  const { key: answered, data, error } = useQuery(key, (signal) => planRulesMove(names, signal));
  const plan = answered === key && error === undefined ? data : undefined;
  const tops = [...topsOf([...names].flat())];
  const topsKey = JSON.stringify(tops);
  const settings = useQuery(topsKey, async (signal) =>
    tops.length === 0 ? undefined : await readSettings(tops, signal),
  );
  // Read when the dialog opens, and not again for each name that is typed.
  const buckets = entries.map(({ name }) => name).filter(isBucketFolder);
  const bucketsKey = JSON.stringify(buckets);
  const moved = useQuery(bucketsKey, (signal) => readMovedBuckets(buckets, signal));
  const isPending = (plan === undefined && error === undefined) || settings.key !== topsKey || moved.key !== bucketsKey;
  return {
    names,
    plan,
    error: error ?? moved.error,
    settingsError: settings.error,
    isPending,
    movedBuckets: moved.data,
  };
}

export function warningsOfBuckets(
  names: ReadonlyMap<string, string>,
  moved: MovedBuckets | undefined,
): readonly BucketMoveWarning[] {
  if (moved === undefined) return [];
  return moved.buckets.flatMap((bucket) => {
    const to = names.get(`${bucket.name}/`);
    return to === undefined ? [] : bucketMoveWarnings(bucket, to, moved.holders, locale.value);
  });
}

export function MoveWarnings({ names, plan, error: planError, settingsError: error, movedBuckets }: PlannedMove) {
  const { moveWarnings, rulesStay } = text.value.actions;
  const warnings = [
    ...warningsOf(names).map((warning) => moveWarnings[warning]),
    ...(plan?.reasons ?? []).map((reason) => rulesStay[reason]),
    ...warningsOfBuckets(names, movedBuckets).map(({ message }) => message),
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
