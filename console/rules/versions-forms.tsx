/** The forms of a bucket's row for earlier versions: what it keeps, and whether S3 programs see that. */

import { useId, useRef, useState } from "preact/hooks";
import { ruleFor } from "../../client/display/folder-rules.ts";
import type { BucketVersioning, FolderRulesJson, RulesSummary, VersioningEdit } from "../../client/index.ts";
import { Choice } from "../components/form-fields.tsx";
import { maxAmount, units } from "../state/rules/draft.ts";
import { changeRules, readSettings } from "../state/rules/rules.ts";
import { ownKinds } from "../state/rules/settings.ts";
import {
  maxNewest,
  type VersionsDraft,
  type VersionsEdit,
  versionsDraftOf,
  versionsEditOf,
} from "../state/rules/versions-draft.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { reviewChange } from "./change-form.tsx";
import { describeHistory, describePlan, describeSource } from "./describe.ts";
import { ReviewedForm, type ReviewLine } from "./reviewed-form.tsx";
import { PeriodFields } from "./setting-editor.tsx";
import type { Disclosure } from "./setting-row.tsx";

export interface BucketHistory extends BucketVersioning {
  readonly name: string;
  readonly history: RulesSummary["history"];
}

interface FormProps {
  readonly bucket: BucketHistory;
  readonly onClose: () => void;
}

export function VersionsForm({
  bucket,
  folders,
  onClose,
}: FormProps & { readonly folders: readonly FolderRulesJson[] }) {
  const { kinds, fields, config } = text.value.rules;
  const folder = `${bucket.name}/`;
  const isVersioned = bucket.status === "enabled";
  const inheritedDays = isVersioned ? undefined : ruleFor(folders, "", "keepVersionsDays")?.value;
  const inherits = inheritedDays !== undefined && !ownKinds(folders, folder).includes("keepVersionsDays");
  const [changed, setDraft] = useState<VersionsDraft>();
  const draft = changed ?? versionsDraftOf(bucket.history, { isVersioned, inherits });
  const group = useId();
  const option = (choice: VersionsDraft["choice"], label: string) => (
    <Choice
      type="radio"
      name={group}
      label={label}
      checked={draft.choice === choice}
      onChange={() => setDraft({ ...draft, choice })}
    />
  );
  return (
    <ReviewedForm
      edit={changed && versionsEditOf(folder, changed, isVersioned)}
      problem={changed && fields.invalid(draft.choice === "newest" ? maxNewest : maxAmount(draft.unit))}
      dryRun={async (edit: VersionsEdit, signal) =>
        "status" in edit
          ? await reviewVersioning(bucket, edit, signal)
          : reviewChange(folders, edit, await client.peek()?.rules.plan(edit, { signal }))
      }
      review={(_, lines) => lines ?? []}
      onApply={(edit) => ("status" in edit ? applyVersioning(bucket, edit) : changeRules(edit))}
      onClose={onClose}
    >
      <p class="dim">{kinds.keepVersionsDays.help}</p>
      <fieldset aria-label={kinds.keepVersionsDays.title}>
        {inheritedDays !== undefined &&
          option("inherit", `${describeHistory({ days: inheritedDays })} (${describeSource(folder, "")})`)}
        {isVersioned ? option("all", config.versions.all) : option("none", describeHistory({ days: 0 }))}
        {option("period", kinds.keepVersionsDays.set)}
        <div class="setting-fields">
          <PeriodFields
            draft={draft}
            units={units}
            onChange={(typed) => setDraft({ ...draft, ...typed, choice: "period" })}
          />
        </div>
        {option("newest", config.versions.keepNewest)}
        <div class="setting-fields">
          <input
            inputMode="numeric"
            aria-label={config.versions.number}
            value={draft.newest}
            onInput={({ currentTarget }) => setDraft({ ...draft, newest: currentTarget.value, choice: "newest" })}
          />
          <span>{config.versions.ofEachFile}</span>
        </div>
      </fieldset>
    </ReviewedForm>
  );
}

interface SwitchProps extends Disclosure {
  readonly bucket: BucketHistory;
  readonly canChange: boolean;
}

export function VersioningSwitch({ bucket, canChange, isOpen, onToggle }: SwitchProps) {
  const strings = text.value.rules.config.versioning;
  const button = useRef<HTMLButtonElement>(null);
  const close = () => {
    onToggle(false);
    button.current?.focus();
  };
  return (
    <section class="setting-switch" aria-label={strings.title}>
      <small>
        {strings.title}: {strings.states[bucket.status]}
        {canChange && (
          <button
            ref={button}
            type="button"
            class="button quiet"
            aria-expanded={isOpen}
            onClick={() => onToggle(!isOpen)}
          >
            {bucket.status === "enabled" ? strings.suspend : strings.enable}
          </button>
        )}
      </small>
      {isOpen && (
        <div class="setting-form">
          <SwitchForm bucket={bucket} onClose={close} />
        </div>
      )}
    </section>
  );
}

/** Each status has one way out, so the form only confirms. */
function SwitchForm({ bucket, onClose }: FormProps) {
  // A reload while the form is open must not reverse what the user chose.
  const [edit] = useState<VersioningEdit>({ status: bucket.status === "enabled" ? "suspended" : "enabled" });
  return (
    <ReviewedForm
      edit={edit}
      dryRun={(_, signal) => reviewVersioning(bucket, edit, signal)}
      review={(_, lines) => lines ?? []}
      onApply={() => applyVersioning(bucket, edit)}
      onClose={onClose}
    >
      <p class="dim">{text.value.rules.config.versioning.help}</p>
    </ReviewedForm>
  );
}

async function reviewVersioning(
  { name, status, history }: BucketHistory,
  edit: VersioningEdit,
  signal: AbortSignal,
): Promise<readonly ReviewLine[]> {
  const plan = await client.peek()?.bucketConfig.planVersioning(name, edit, { signal });
  if (plan === undefined) return [];
  const { versions, versioning } = text.value.rules.config;
  const [before, after] = [describeHistory(history), describeHistory(plan.history)];
  const cautions = [
    ...(before === after ? [] : [versions.becomes(before, after)]),
    ...(status === edit.status ? [] : [versioning.cautions[edit.status]]),
  ];
  return [
    ...describePlan(plan, { folder: `${name}/` }),
    ...cautions.map((line): ReviewLine => ({ line, tone: "caution" })),
    ...(plan.history.keepsNewest === undefined ? [] : [{ line: versions.hourly }]),
  ];
}

async function applyVersioning({ name }: BucketHistory, { status, keep }: VersioningEdit): Promise<void> {
  await client.peek()?.bucketConfig.setVersioning(name, status, { keep });
  await readSettings([`${name}/`]);
}
