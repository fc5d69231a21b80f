/** Replaces existing files with their uploads. Where the old content would be lost, it asks first. */

import { effect, signal } from "@preact/signals";
import type { FolderRulesJson } from "../../../client/index.ts";
import { rulesAround } from "../../../client/operations/lists.ts";
import { Confirm } from "../../components/dialog.tsx";
import { restorableDays } from "../../state/files/restorable-days.ts";
import { client, owner } from "../../state/session.ts";
import type { Deposit } from "../../state/transfers/deposit-stage.ts";
import { retry } from "../../state/transfers/deposits.ts";
import { text } from "../../text/text.ts";
import { useLossWarning } from "./loss-warning.tsx";

interface Replacement {
  readonly conflicts: readonly Deposit[];
  /** Undefined if they could not be read. */
  readonly rules: readonly FolderRulesJson[] | undefined;
}

const asked = signal<Replacement | undefined>(undefined);

effect(() => {
  void owner.value;
  asked.value = undefined;
});

export async function replaceOrAsk(conflicts: readonly Deposit[]): Promise<void> {
  const initialOwner = owner.peek();
  const [api, names] = [client.peek(), conflicts.map(({ name }) => name)];
  const rules = api && (await rulesAround(api, names).catch(() => undefined))?.folders;
  if (owner.peek() !== initialOwner) return;
  if ((restorableDays(conflicts, rules) ?? 0) > 0) retry(conflicts);
  else asked.value = { conflicts, rules };
}

export function ConfirmReplace() {
  return asked.value === undefined ? null : <ReplaceDialog {...asked.value} />;
}

function ReplaceDialog({ conflicts, rules }: Replacement) {
  const { warning, isTurningOn, prepare } = useLossWarning(
    conflicts.map(({ name }) => name),
    rules,
  );
  const { deposits, selection } = text.value;
  const strings = text.value.actions.buckets;
  return (
    <Confirm
      title={strings.replaceTitle(conflicts.length)}
      detail={rules === undefined ? selection.maybeKept : isTurningOn ? strings.willBeKept : strings.replaceDetail}
      action={deposits.replace}
      isDestructive
      onClose={() => {
        asked.value = undefined;
      }}
      onConfirm={async () => {
        await prepare();
        retry(conflicts);
      }}
    >
      {warning}
    </Confirm>
  );
}
