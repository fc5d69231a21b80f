/** The form around a change of a folder's own rules. */

import type { ComponentChildren } from "preact";
import { acceptedEdit } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../../client/index.ts";
import { backupName } from "../backup/set-up-backup.tsx";
import { changeRules, rules } from "../state/rules/rules.ts";
import { cautionsOf, isIrreversible } from "../state/rules/settings.ts";
import { client } from "../state/session.ts";
import { describeCaution, describePlan } from "./describe.ts";
import { ReviewedForm, type ReviewLine } from "./reviewed-form.tsx";

interface ChangeFormProps {
  readonly folders: readonly FolderRulesJson[];
  /** Undefined while there is nothing to apply. */
  readonly edit: RulesEdit | undefined;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function ChangeForm({ folders, ...form }: ChangeFormProps) {
  return (
    <ReviewedForm
      {...form}
      dryRun={(edit, signal) => client.peek()?.rules.plan(edit, { signal })}
      review={(edit, plan) => reviewChange(folders, edit, plan)}
      onApply={(edit, plan) => plan && changeRules(acceptedEdit(edit, plan))}
    />
  );
}

export function reviewChange(
  folders: readonly FolderRulesJson[],
  edit: RulesEdit,
  plan: RulesPlanJson | undefined,
): readonly ReviewLine[] {
  const store = {
    encryptsAll: rules.value?.defaultEncryption !== undefined,
    hasBackup: backupName.value !== undefined,
  };
  const cautions = cautionsOf(folders, edit, store).map(
    (caution): ReviewLine => ({
      line: describeCaution(caution),
      tone: isIrreversible(caution) ? "grave" : "caution",
    }),
  );
  return [...describePlan(plan, edit), ...cautions];
}
