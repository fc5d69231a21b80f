/** The form for a bucket's unfinished uploads, with its limits on idle time and on age. */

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

interface LimitDraft extends Pick<Draft, "amount" | "unit"> {
  readonly isOn: boolean;
}

export function UploadsForm({ bucket: { name, lifecycle }, uploads, onClose }: FormProps) {
  const { kinds, fields, bucket } = text.value.rules;
  const before = { idle: uploads.idle.days, age: uploads.age.days };
  const [drafts, setDrafts] = useState<Partial<Record<keyof UploadLimits, LimitDraft>>>({});
  const [idle, age] = (["idle", "age"] as const).map((limit) => {
    const draft = drafts[limit];
    return draft === undefined ? before[limit] : draft.isOn ? daysOf(draft) : 0;
  });
  const after = idle === undefined || age === undefined ? undefined : { idle, age };
  const invalid = Object.values(drafts).find((draft) => draft.isOn && daysOf(draft) === undefined);
  // An own period would take that action out of the lifecycle rule.
  const hasAgeRule = lifecycle?.rules.some((rule) => rule.enabled && !rule.prefix && rule.endUploadsAfterDays);
  const field = (limit: keyof UploadLimits) => {
    const { amount, unit } = periodOf(before[limit] || 7);
    const draft = drafts[limit] ?? { isOn: before[limit] > 0, amount: String(amount), unit };
    const change = (typed: Partial<LimitDraft>) => setDrafts({ ...drafts, [limit]: { ...draft, ...typed } });
    return (
      <fieldset aria-label={bucket.uploads[limit]}>
        <Choice label={bucket.uploads[limit]} checked={draft.isOn} onChange={() => change({ isOn: !draft.isOn })} />
        <div class="setting-fields">
          <PeriodFields draft={draft} units={units} onChange={(typed) => change({ ...typed, isOn: true })} />
        </div>
      </fieldset>
    );
  };
  return (
    <ReviewedForm
      edit={after && changedLimits(before, after).length > 0 ? after : undefined}
      problem={invalid && fields.invalid(maxAmount(invalid.unit))}
      dryRun={(edit, signal) => review(name, before, edit, signal)}
      review={(_, lines) => lines ?? []}
      onApply={async (edit) => {
        for (const limit of changedLimits(before, edit))
          if (limit === "idle") await client.peek()?.editBucket(name, { idleUploadsDays: edit.idle });
          else await changeRules({ folder: `${name}/`, endUploadsAfterDays: edit.age });
      }}
      onClose={onClose}
    >
      <p class="dim">{kinds.endUploadsAfterDays.help}</p>
      {field("idle")}
      {hasAgeRule ? <p class="dim">{bucket.uploads.byRule}</p> : field("age")}
    </ReviewedForm>
  );
}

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
