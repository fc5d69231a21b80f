/** *Free space*: shows the server's dry run for a bucket, deletes the chosen parts of it, and says what stayed. */

import { useEffect, useState } from "preact/hooks";
import type { CleanupPlan, CleanupSums, FolderSpace } from "../../client/index.ts";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Dialog, FormActions } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { folderName } from "../rules/describe.ts";
import { may } from "../state/access/own-key.ts";
import { transferClient } from "../state/session.ts";
import { text } from "../text/text.ts";

type Kind = CleanupPlan["kind"];

/** The caller may have the right to only one kind, so each has its own error. */
interface Preview {
  readonly kind: Kind;
  readonly plan?: CleanupPlan | undefined;
  readonly error?: unknown;
}

export function placeName(folder: string): string {
  return folder === "" ? text.value.bucketsPage.outside : folderName(folder);
}

export function freeableKinds({ folder, earlier, uploads }: FolderSpace): readonly Kind[] {
  const kinds: Kind[] = [];
  if (earlier.files > 0 && may("delete", folder)) kinds.push("versions");
  if (uploads.files > 0 && may("add", folder)) kinds.push("uploads");
  return kinds;
}

async function preview(kind: Kind, prefix: string, signal: AbortSignal): Promise<Preview> {
  try {
    return {
      kind,
      plan: await transferClient.peek()?.space.plan({ kind, prefix, skipSubfolders: prefix === "" }, { signal }),
    };
  } catch (error) {
    return { kind, error };
  }
}

export function FreeSpaceDialog({ space, onClose }: { readonly space: FolderSpace; readonly onClose: () => void }) {
  const { data: previews } = useQuery(space.folder, (signal) =>
    Promise.all(freeableKinds(space).map((kind) => preview(kind, space.folder, signal))),
  );
  const [done, setDone] = useState<ReadonlyMap<Kind, CleanupSums>>();
  const [controller] = useState(() => new AbortController());
  useEffect(() => () => controller.abort(), []);
  const { isBusy, error, run } = useAction();
  const free = async (plans: readonly CleanupPlan[]) => {
    setDone(new Map());
    for (const plan of plans) {
      const onProgress = (sums: CleanupSums) => setDone((before) => new Map(before).set(plan.kind, sums));
      await transferClient.peek()?.space.free(plan, { signal: controller.signal, onProgress });
    }
  };
  const strings = text.value.bucketsPage.free;
  return (
    <Dialog title={strings.title(placeName(space.folder))} isBusy={isBusy} onClose={onClose}>
      {done === undefined ? (
        <PreviewForm previews={previews} onConfirm={(plans) => void run(() => free(plans))} onClose={onClose} />
      ) : (
        <div class="fields">
          <div role="status">
            {[...done].map(([kind, { count, bytes, locked, newer }]) => (
              <p key={kind}>
                {strings.deleted(strings.amount[kind](count, bytes))} {locked > 0 && strings.locked(locked)}{" "}
                {newer > 0 && strings.newer(newer)}
              </p>
            ))}
            {isBusy && <progress aria-label={strings.action} />}
            {error !== undefined && <p>{strings.interrupted}</p>}
          </div>
          <ErrorMessage error={controller.signal.aborted ? undefined : error} />
          <div class="dialog-actions">
            <Button type="submit" onClick={isBusy ? () => controller.abort() : onClose}>
              {isBusy ? strings.stop : text.value.close}
            </Button>
          </div>
        </div>
      )}
    </Dialog>
  );
}

interface FormProps {
  readonly previews: readonly Preview[] | undefined;
  readonly onConfirm: (plans: readonly CleanupPlan[]) => void;
  readonly onClose: () => void;
}

function PreviewForm({ previews, onConfirm, onClose }: FormProps) {
  const [chosen, setChosen] = useState<readonly CleanupPlan[]>([]);
  const toggle = (plan: CleanupPlan) =>
    setChosen(chosen.includes(plan) ? chosen.filter((each) => each !== plan) : [...chosen, plan]);
  const submit = (event: Event) => {
    event.preventDefault();
    onConfirm(chosen);
  };
  const strings = text.value.bucketsPage.free;
  const isEmpty = previews?.every(({ plan }) => plan?.count === 0);
  return (
    <form class="fields" onSubmit={submit}>
      <p role="status">{previews === undefined ? strings.counting : isEmpty ? strings.nothing : strings.choose}</p>
      {previews?.map(({ kind, plan, error }) => (
        <div key={kind}>
          {plan !== undefined && plan.count > 0 && (
            <>
              <Choice
                label={strings.amount[kind](plan.count, plan.bytes)}
                checked={chosen.includes(plan)}
                onChange={() => toggle(plan)}
              />
              <p class="dim">{strings.effect[kind]}</p>
            </>
          )}
          {plan !== undefined && plan.locked > 0 && <p>{strings.locked(plan.locked)}</p>}
          <ErrorMessage error={error} />
        </div>
      ))}
      <FormActions action={strings.confirm} isDestructive isReady={chosen.length > 0} onClose={onClose} />
    </form>
  );
}
