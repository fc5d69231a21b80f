/**
 * The confirmation dialogs for actions on the selected files: delete, and change the replica count. Each dialog
 * starts its action with `runBatch`.
 */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { rulesAround } from "../../../client/operations/lists.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Select } from "../../components/form-fields.tsx";
import { bytes, list, period } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import { runBatch, type Target } from "../../state/files/batch.ts";
import type { Entry } from "../../state/files/entries.ts";
import { areEmptyFolders } from "../../state/files/folders.ts";
import { baseNameOf, isTopFolder } from "../../state/files/names.ts";
import { keepsSome, restorableDays } from "../../state/files/restorable-days.ts";
import { hasRulesBesidesTrash } from "../../state/files/top-folders.ts";
import type { SelectionTotals } from "../../state/files/totals.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";
import { useReplicaChoices } from "../use-replica-choices.ts";
import { useLossWarning } from "./loss-warning.tsx";

interface BatchDialogProps {
  readonly entries: readonly Entry[];
  readonly sum: Pick<SelectionTotals, "files" | "size">;
  readonly onClose: () => void;
}

interface RemoveProps extends Omit<BatchDialogProps, "entries"> {
  readonly entries: readonly (Entry | Target)[];
  /** Replaces the default title when a single file is deleted. */
  readonly title?: string;
  readonly onRemove?: () => void;
}

export function ConfirmRemove({ entries, sum, title, onRemove, onClose }: RemoveProps) {
  const { selection, file, actions } = text.value;
  const names = entries.map(({ name }) => name);
  // This request may fail: an access key may not read folder rules.
  const { key, data: rules } = useQuery(
    "rules",
    async (signal) => client.value && (await rulesAround(client.value, names, { signal })).folders,
  );
  // The sum is also 0 until the sizes of folders have loaded.
  const { data: isEmpty = false } = useQuery("empty", async () => sum.files === 0 && (await areEmptyFolders(names)));
  const { warning, isTurningOn, prepare } = useLossWarning(isEmpty ? [] : names, rules);
  const days = restorableDays(entries, rules);
  const buckets = names.filter((name) => isTopFolder(name) && may("bucket", name));
  const describe = () => {
    if (isEmpty) return actions.buckets.nothingLost;
    if (isTurningOn) return actions.buckets.willBeKept;
    if (days === undefined) return selection.maybeKept;
    if (days > 0) return selection.kept(period(days));
    return keepsSome(entries, rules ?? []) ? selection.partlyKept : selection.notKept;
  };
  return (
    <Confirm
      title={title ?? removalTitle(names, sum)}
      detail={key === undefined ? "" : describe()}
      action={file.delete}
      isDestructive
      onClose={onClose}
      onConfirm={async () => {
        await prepare();
        void runBatch(entries, { type: "remove", canUndo: isTurningOn || (days ?? 0) > 0 }, sum.files);
        onRemove?.();
      }}
    >
      {warning}
      {buckets.length > 0 && <p class="dim">{actions.buckets.deleted}</p>}
      {buckets.some((name) => hasRulesBesidesTrash(rules ?? [], name)) && (
        <p class="dim">{actions.buckets.staysForRules}</p>
      )}
    </Confirm>
  );
}

function removalTitle(names: readonly string[], { files, size }: RemoveProps["sum"]): string {
  const { selection, file, actions, trash } = text.value;
  const [name = ""] = names;
  if (names.length === 1 && name.endsWith("/")) {
    const content = files === 0 ? "" : ` (${trash.sum(files, bytes(size))})`;
    return file.deleteTitle(`${escapeUnprintable(baseNameOf(name))}/${content}`);
  }
  return files === 0 ? actions.onlyFolders.deleteTitle(names.length) : selection.deleteTitle(files, bytes(size));
}

export function ConfirmReplicaCount({ entries, sum, onClose }: BatchDialogProps & { readonly sum: SelectionTotals }) {
  const { max, remotes, isKnown, error } = useReplicaChoices(entries.map(({ name }) => name));
  const [chosen, setReplicas] = useState<number>();
  const replicas = chosen ?? Math.min(2, max);
  const isCold = replicas === 1 && remotes.length > 0;
  const { selection, file, files } = text.value;
  const extraBytes = sum.size * replicas - sum.stored;
  return (
    <Confirm
      title={selection.keepTitle(sum.files, bytes(sum.size))}
      detail={
        extraBytes === 0
          ? file.plan.none
          : (extraBytes > 0 ? selection.takes : selection.frees)(bytes(Math.abs(extraBytes)))
      }
      action={isCold ? file.cold.action : file.apply(replicas)}
      isDestructive={isCold}
      isReady={isKnown}
      onClose={onClose}
      onConfirm={async () => void runBatch(entries, { type: "keep", replicas }, sum.files)}
    >
      <Select
        label={file.wanted}
        options={Array.from({ length: max }, (_, index) => [index + 1, files.count(index + 1)])}
        value={replicas}
        onChange={({ currentTarget }) => setReplicas(Number(currentTarget.value))}
      />
      {isCold && (
        <p class="only-copy" role="alert">
          {file.cold.detail(list(remotes))}
        </p>
      )}
      <ErrorMessage error={error} />
    </Confirm>
  );
}
