/** Shows what restoring from a recovery point would do, has its risks confirmed, and then does it. */

import { useEffect, useMemo, useState } from "preact/hooks";
import type { PointRevertResult } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice, Field } from "../components/form-fields.tsx";
import { bytes, dateTime } from "../format.ts";
import { dismissBatch } from "../state/files/batch.ts";
import { restoreFromPoint, waitForTyping } from "../state/history/from-backup.ts";
import { outcomeOf } from "../state/history/past.ts";
import { transferClient } from "../state/session.ts";
import { text } from "../text/text.ts";
import { OutcomeList, type RestoreDialogProps } from "./restore-dialog.tsx";

type Results = readonly PointRevertResult[];
type PointDialogProps = Omit<RestoreDialogProps, "notes"> & { readonly point: string };

const sizeOf = (results: Results) => bytes(results.reduce((sum, each) => sum + each.bytes, 0));
const countOf = (results: Results) =>
  results.reduce((sum, each) => sum + each.revertedNames.length + each.deletedNames.length, 0);

export function PointDialog({ timeMs, point, folder, targets, onRestored, onClose }: PointDialogProps) {
  const [into, setInto] = useState<string>();
  const [keepAdded, setKeepAdded] = useState(false);
  const [failures, setFailures] = useState(0);
  const [accepted, setAccepted] = useState<Results>();
  const [progress, setProgress] = useState<Results>();
  const controller = useMemo(() => new AbortController(), [failures]);
  useEffect(() => () => controller.abort(), [controller]);
  const api = transferClient.value;
  // With several targets, a later file in one may be the only copy of a file that fails to come back in the next.
  const mayDelete = into === undefined && targets.length === 1 && targets[0]?.type === "folder";
  const request = { point, folder, targets, into, keepAdded: keepAdded || !mayDelete };
  const key = `${failures} ${keepAdded} ${into}`;
  const query = useQuery(key, async (signal) => {
    if (into !== undefined) await waitForTyping(signal);
    return api && (await restoreFromPoint(api, { ...request, signal }));
  });
  const plan = query.key === key && query.error === undefined ? query.data : undefined;
  const [outcome, total] = [outcomeOf(plan ?? []), countOf(plan ?? [])];
  const risks = (["destroyed", "published"] as const).filter((risk) => outcome[`${risk}Names`].length > 0);
  const { fromBackup: strings, history, loading } = text.value;
  const restore = async () => {
    if (api === undefined || plan === undefined) return;
    const { signal } = controller;
    dismissBatch();
    setProgress([]);
    try {
      onRestored(outcomeOf(await restoreFromPoint(api, { ...request, plan, signal, onProgress: setProgress })));
    } catch (error) {
      setProgress(undefined);
      setFailures(failures + 1); // plans what is left
      signal.throwIfAborted();
      throw error;
    }
  };
  return (
    <Confirm
      title={strings.title(dateTime(timeMs))}
      detail={strings.detail}
      action={history.restore}
      isDestructive={risks.length > 0}
      isReady={total > 0 && (risks.length === 0 || accepted === plan)}
      messageOf={(error) => (error instanceof Error && error.name === "AbortError" ? strings.stopped : undefined)}
      onClose={onClose}
      onConfirm={restore}
    >
      <Field
        label={strings.into}
        disabled={progress !== undefined}
        onInput={({ currentTarget }) => setInto(typedFolder(currentTarget.value))}
      />
      {progress === undefined ? (
        <>
          {mayDelete && (
            <Choice label={strings.keepAdded} checked={keepAdded} onChange={() => setKeepAdded(!keepAdded)} />
          )}
          {query.key === key ? <ErrorMessage error={query.error} /> : <p class="dim">{loading}</p>}
          <OutcomeList outcome={outcome} folder="" tense="planned" isFromBackup />
          {settingNotes(plan ?? []).map((note) => (
            <p key={note}>{note}</p>
          ))}
          {plan !== undefined && <p class="dim">{total === 0 ? strings.nothing : strings.size(sizeOf(plan))}</p>}
          {risks.length > 0 && (
            <Choice
              label={risks.map((risk) => strings.accept[risk]).join(" ")}
              checked={accepted === plan}
              onChange={() => setAccepted(accepted === plan ? undefined : plan)}
            />
          )}
        </>
      ) : (
        <div class="history-note">
          <p role="status">{strings.progress(countOf(progress), total, sizeOf(progress))}</p>
          <Button onClick={() => controller.abort()}>{strings.stop}</Button>
        </div>
      )}
    </Confirm>
  );
}

/** Each target's plan names the same bucket again. */
function settingNotes(plan: Results): readonly string[] {
  const strings = text.value.fromBackup;
  const notes = plan.flatMap(({ buckets = [], unguardedBuckets = [] }) => [
    ...buckets.flatMap(({ name, restored, omitted }) => [
      ...(restored.length > 0 ? [strings.settingsRestored(name, restored.join(", "))] : []),
      ...(omitted.length > 0 ? [strings.settingsOmitted(name, omitted.join(", "))] : []),
    ]),
    ...unguardedBuckets.map(strings.unguarded),
  ]);
  return [...new Set(notes)];
}

function typedFolder(typed: string): string | undefined {
  const path = typed.trim().replace(/^\/+/, "");
  if (path === "") return undefined;
  return path.endsWith("/") ? path : `${path}/`;
}
