/** A bucket's S3 lifecycle rules in the settings panel, and the form for one rule. */

import { useState } from "preact/hooks";
import { isVersionLimit } from "../../client/base/version-limits.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { LifecycleRuleJson } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Choice, Field } from "../components/form-fields.tsx";
import { bytes, period } from "../format.ts";
import { may } from "../state/access/own-key.ts";
import type { ConfiguredBucket } from "../state/rules/folder-details.ts";
import {
  isNumberField,
  type LifecycleDraft,
  type LifecycleField,
  lifecycleDraftOf,
  lifecycleRuleOf,
  newLifecycleRule,
} from "../state/rules/lifecycle-draft.ts";
import { readSettings } from "../state/rules/rules.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { describePlan } from "./describe.ts";
import { type ItemFormProps, ListRow } from "./list-row.tsx";
import { ReviewedForm, type ReviewLine } from "./reviewed-form.tsx";
import type { BucketRowProps } from "./setting-row.tsx";

export function LifecycleRow({ bucket, ...disclosure }: BucketRowProps) {
  if (bucket?.lifecycle === undefined) return null;
  return (
    <ListRow
      {...disclosure}
      strings={text.value.rules.config.lifecycle}
      items={bucket.lifecycle.rules}
      revision={bucket.lifecycle.revision}
      canChange={may("configure", `${bucket.name}/`)}
      isElsewhere={(rule) => isInVersionsRow(bucket, rule)}
      describe={describeRule}
    >
      {(form) => <RuleForm {...form} bucket={bucket} />}
    </ListRow>
  );
}

/** Whether the row for earlier versions shows the rule as its answer. */
export function isInVersionsRow({ versioning }: ConfiguredBucket, rule: LifecycleRuleJson): boolean {
  return versioning?.status === "enabled" && isVersionLimit(rule);
}

/** `Files starting with logs/, larger than 1 KiB: delete after 7 days (tidy)` */
function describeRule(rule: LifecycleRuleJson): string {
  const { lifecycle, scope } = text.value.rules.config;
  const { does } = lifecycle;
  const { largerThanBytes, smallerThanBytes, deleteAfterDays, deleteVersionsAfterDays, keepsNewest, transition } = rule;
  if (rule.readOnly) return escapeUnprintable(`${lifecycle.disabled} (${rule.id})`);
  const filters = [
    rule.prefix && scope.prefix(rule.prefix),
    ...(rule.tags ?? []).map(({ key, value }) => scope.tag(`${key}=${value}`)),
    largerThanBytes !== undefined && scope.larger(bytes(largerThanBytes)),
    smallerThanBytes !== undefined && scope.smaller(bytes(smallerThanBytes)),
  ];
  const actions = [
    deleteAfterDays !== undefined && does.expire(period(deleteAfterDays)),
    rule.deleteOnDate && does.expireOn(rule.deleteOnDate),
    keepsNewest && does.keep(keepsNewest),
    deleteVersionsAfterDays && does[keepsNewest ? "expireOthers" : "expireVersions"](period(deleteVersionsAfterDays)),
    rule.deleteLoneMarkers && does.markers,
    rule.endUploadsAfterDays && does.uploads(period(rule.endUploadsAfterDays)),
    transition && does.transition(transition.storageClass, period(transition.afterDays)),
  ];
  const line = `${scope.files(filters.filter(Boolean).join(", "))}: ${actions.filter(Boolean).join("; ")} (${rule.id})`;
  return escapeUnprintable(rule.enabled ? line : `${lifecycle.disabled} · ${line}`);
}

type RuleFormProps = ItemFormProps<LifecycleRuleJson> & { readonly bucket: ConfiguredBucket };

function RuleForm({ bucket, item, isRemoval, listWith, onClose }: RuleFormProps) {
  const [draft, setDraft] = useState(() => lifecycleDraftOf(item ?? newLifecycleRule(listWith().items)));
  const { lifecycle: strings, removes } = text.value.rules.config;
  const rule = item?.readOnly ? "read-only" : lifecycleRuleOf(draft);
  const list = isRemoval ? listWith() : typeof rule === "string" ? undefined : listWith(rule);
  const cautions = isRemoval || typeof rule === "string" ? [] : cautionsOf(rule, bucket);
  return (
    <ReviewedForm
      edit={list && { rules: list.items, revision: list.revision }}
      problem={typeof rule === "string" && rule !== "no-action" ? strings.problems[rule] : undefined}
      dryRun={(edit, signal) => client.peek()?.bucketConfig.planLifecycle(bucket.name, edit, { signal })}
      review={(_, plan) => [...describePlan(plan, { folder: `${bucket.name}/` }), ...cautions]}
      onApply={async (edit) => {
        await client.peek()?.bucketConfig.setLifecycle(bucket.name, edit);
        await readSettings([`${bucket.name}/`]);
      }}
      onClose={onClose}
    >
      {isRemoval && item && <p>{removes(describeRule(item))}</p>}
      {!isRemoval && rule !== "read-only" && (
        <RuleFields draft={draft} onChange={(fields) => setDraft({ ...draft, ...fields })} />
      )}
    </ReviewedForm>
  );
}

/** What the rule means from now on. A dry run counts only what would happen at once. */
function cautionsOf(rule: LifecycleRuleJson, { versioning, trashDays }: ConfiguredBucket): readonly ReviewLine[] {
  if (!rule.enabled) return [];
  const strings = text.value.rules.config.lifecycle;
  const lines = [strings.fromNowOn(describeRule(rule))];
  if ((rule.deleteAfterDays || rule.deleteOnDate) && trashDays === 0) lines.push(strings.noHistory);
  if ((rule.keepsNewest || rule.deleteVersionsAfterDays) && versioning?.status === "off")
    lines.push(strings.noVersions);
  return lines.map((line) => ({ line, tone: "caution" }));
}

interface FieldsProps {
  readonly draft: LifecycleDraft;
  readonly onChange: (fields: Partial<LifecycleDraft>) => void;
}

const usualFields = ["prefix", "deleteAfterDays", "keepsNewest", "deleteVersionsAfterDays"] as const;
const rareFields = [
  "largerThanBytes",
  "smallerThanBytes",
  "deleteOnDate",
  "endUploadsAfterDays",
  "storageClass",
  "afterDays",
] as const;

function RuleFields({ draft, onChange }: FieldsProps) {
  const strings = text.value.rules.config.lifecycle;
  const [hadRareFields] = useState(
    draft.tags.length > 0 || draft.deleteLoneMarkers === true || rareFields.some((name) => draft[name] !== ""),
  );
  const field = (name: LifecycleField) => (
    <Field
      key={name}
      {...(name === "deleteOnDate" && { type: "date" })}
      label={strings.fields[name]}
      inputMode={isNumberField(name) ? "numeric" : "text"}
      autoCapitalize="off"
      value={draft[name]}
      onInput={({ currentTarget }) => onChange({ [name]: currentTarget.value })}
    />
  );
  return (
    <>
      <p class="dim">{strings.help}</p>
      <div class="field-pairs">{usualFields.map(field)}</div>
      <details open={hadRareFields}>
        <summary>{strings.more}</summary>
        <div class="fields">
          <TagFields draft={draft} onChange={onChange} />
          <div class="field-pairs">{rareFields.map(field)}</div>
          <Choice
            label={strings.fields.deleteLoneMarkers}
            checked={draft.deleteLoneMarkers === true}
            onChange={({ currentTarget }) => onChange({ deleteLoneMarkers: currentTarget.checked || undefined })}
          />
          {field("id")}
        </div>
      </details>
      <Choice
        label={strings.fields.enabled}
        checked={draft.enabled}
        onChange={({ currentTarget }) => onChange({ enabled: currentTarget.checked })}
      />
    </>
  );
}

function TagFields({ draft: { tags }, onChange }: FieldsProps) {
  const strings = text.value.rules.config.lifecycle;
  return (
    <>
      {tags.map((tag, index) => (
        <div key={index} class="field-pairs">
          {(["key", "value"] as const).map((part) => (
            <Field
              key={part}
              label={strings.tag[part](index + 1)}
              autoCapitalize="off"
              value={tag[part]}
              onInput={({ currentTarget }) =>
                onChange({ tags: tags.with(index, { ...tag, [part]: currentTarget.value }) })
              }
            />
          ))}
        </div>
      ))}
      <Button onClick={() => onChange({ tags: [...tags, { key: "", value: "" }] })}>{strings.tag.add}</Button>
    </>
  );
}
