/**
 * The form for a bucket's two limits on unfinished uploads. The limit on idle time is a setting of the bucket, and the
 * limit on age is a rule of its folder, so each has its own request and its own dry run.
 */

import { useState } from "preact/hooks";
import type { RulesSummary } from "../../client/index.ts";
import { Choice } from "../components/form-fields.tsx";
import { type Draft, daysOf, maxAmount, periodOf, units } from "../state/rules/draft.ts";
import type { ConfiguredBucket } from "../state/rules/folder-details.ts";
import { changeRules } from "../state/rules/rules.ts";
import { changedLimits, type UploadLimits } from "../state/rules/upload-limits.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { ReviewedForm, type ReviewLine } from "./reviewed-form.tsx";
import { PeriodFields } from "./setting-editor.tsx";

interface FormProps {
  readonly bucket: ConfiguredBucket;
  readonly uploads: RulesSummary["uploads"];
  readonly onClose: () => void;
}

type Limit = keyof UploadLimits;

/** A limit as it is typed. The period stays in the fields while the limit is off. */
interface LimitDraft extends Pick<Draft, "amount" | "unit"> {
  readonly isOn: boolean;
}

/** The period that the fields show for a limit that is off. */
const suggestedDays = 7;

export function UploadsForm({ bucket: { name, lifecycle }, uploads, onClose }: FormProps) {
  const { kinds, fields, bucket } = text.value.rules;
  const before = { idle: uploads.idle.days, age: uploads.age.days };
  // Only a limit that the user has touched has a draft.
  const [drafts, setDrafts] = useState<Partial<Record<Limit, LimitDraft>>>({});
  const idle = daysAfter(before.idle, drafts.idle);
  const age = daysAfter(before.age, drafts.age);
  const after = idle === undefined || age === undefined ? undefined : { idle, age };
  const invalid = Object.values(drafts).find((draft) => draft.isOn && daysOf(draft) === undefined);
  // If a lifecycle rule limits the age in the whole bucket, a period from this form would remove that action from the rule.
  const hasAgeRule = lifecycle?.rules.some((rule) => rule.enabled && !rule.prefix && rule.endUploadsAfterDays);
  const field = (limit: Limit) => (
    <LimitField
      label={bucket.uploads[limit]}
      draft={drafts[limit] ?? draftOf(before[limit])}
      onChange={(draft) => setDrafts({ ...drafts, [limit]: draft })}
    />
  );
  return (
    <ReviewedForm
      edit={after && changedLimits(before, after).length > 0 ? after : undefined}
      problem={invalid && fields.invalid(maxAmount(invalid.unit))}
      dryRun={(edit, signal) => review(name, before, edit, signal)}
      review={(_, lines) => lines ?? []}
      onApply={(edit) => apply(name, before, edit)}
      onClose={onClose}
    >
      <p class="dim">{kinds.endUploadsAfterDays.help}</p>
      {field("idle")}
      {hasAgeRule ? <p class="dim">{bucket.uploads.byRule}</p> : field("age")}
    </ReviewedForm>
  );
}

interface FieldProps {
  readonly label: string;
  readonly draft: LimitDraft;
  readonly onChange: (draft: LimitDraft) => void;
}

/** A checkbox and a period. Typing a period turns the limit on. */
function LimitField({ label, draft, onChange }: FieldProps) {
  return (
    <fieldset aria-label={label}>
      <Choice label={label} checked={draft.isOn} onChange={() => onChange({ ...draft, isOn: !draft.isOn })} />
      <div class="setting-fields">
        <PeriodFields draft={draft} units={units} onChange={(typed) => onChange({ ...draft, ...typed, isOn: true })} />
      </div>
    </fieldset>
  );
}

function draftOf(days: number): LimitDraft {
  const { amount, unit } = periodOf(days || suggestedDays);
  return { isOn: days > 0, amount: String(amount), unit };
}

/** The limit that the form would set: 0 for none, and undefined while the typed period is invalid. */
function daysAfter(beforeDays: number, draft: LimitDraft | undefined): number | undefined {
  if (draft === undefined) return beforeDays;
  return draft.isOn ? daysOf(draft) : 0;
}

async function apply(name: string, before: UploadLimits, after: UploadLimits): Promise<void> {
  for (const limit of changedLimits(before, after))
    if (limit === "idle") await client.peek()?.editBucket(name, { idleUploadsDays: after.idle });
    else await changeRules({ folder: `${name}/`, endUploadsAfterDays: after.age });
}

/** Says how many uploads the new limits would discard at once. */
async function review(
  name: string,
  before: UploadLimits,
  after: UploadLimits,
  signal: AbortSignal,
): Promise<readonly ReviewLine[]> {
  const api = client.peek();
  const changed = changedLimits(before, after);
  const plans = await Promise.all(
    changed.map(async (limit) =>
      limit === "idle"
        ? await api?.planBucketEdit(name, { idleUploadsDays: after.idle, signal })
        : await api?.rules.plan({ folder: `${name}/`, endUploadsAfterDays: after.age }, { signal }),
    ),
  );
  const { bucket, effects } = text.value.rules;
  const total = plans.reduce((sum, plan) => sum + (plan?.uploads ?? 0), 0);
  // Both dry runs may count the same upload.
  const describe = changed.length > 1 ? bucket.uploads.atMost : effects["abort-uploads"];
  if (total > 0) return [{ line: describe(total), tone: "grave" }];
  return [{ line: bucket.uploads.noneNow }];
}
