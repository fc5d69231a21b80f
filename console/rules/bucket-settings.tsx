/** The rows of the settings panel that only a bucket has: its treatment of keys, its idle uploads and its quota. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type BucketDetails, type BucketEdit, DepositoProblem } from "../../client/index.ts";
import { QuotaInputs } from "../access/quota-dialog.tsx";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { bytes, period } from "../format.ts";
import { hasFullAccess, may } from "../state/access/own-key.ts";
import { parseQuota, quotaFields } from "../state/access/quota.ts";
import { daysOf, maxAmount, periodOf, units } from "../state/rules/draft.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { PeriodFields } from "./setting-editor.tsx";
import { type Disclosure, Row } from "./setting-row.tsx";

/** An older node lacks the route, and a folder without files or settings is no bucket yet. */
const reasonsForNoRows = ["no-such-route", "bucket-not-found", "forbidden"];

interface BucketProps {
  readonly name: string;
  readonly disclosure: (id: string) => Disclosure;
}

export function BucketSettings({ name, disclosure }: BucketProps) {
  const { data, error } = useQuery(name, async (signal) => await client.peek()?.bucket(name, { signal }));
  const [edited, setEdited] = useState<BucketDetails>();
  const bucket = edited ?? data;
  if (error instanceof DepositoProblem && reasonsForNoRows.includes(error.slug)) return null;
  if (bucket === undefined) return <ErrorMessage error={error} />;
  const { bucket: strings, change } = text.value.rules;
  const { minioKeys, idleUploadsDays, quotaBytes } = bucket;
  const action = may("configure", `${name}/`) ? change : undefined;
  const save = async (edit: BucketEdit) => setEdited(await client.peek()?.editBucket(name, edit));
  return (
    <>
      <Row
        title={strings.keys.title}
        value={minioKeys ? strings.keys.minio : strings.keys.s3}
        notes={[]}
        action={action}
        {...disclosure("keys")}
      >
        {(close) => <KeysForm bucket={bucket} onSave={save} onClose={close} />}
      </Row>
      <Row
        title={strings.idleUploads.title}
        value={idleUploadsDays > 0 ? strings.idleUploads.after(period(idleUploadsDays)) : strings.idleUploads.never}
        notes={[]}
        action={action}
        {...disclosure("idleUploads")}
      >
        {(close) => <IdleUploadsForm bucket={bucket} onSave={save} onClose={close} />}
      </Row>
      <Row
        title={strings.quota.title}
        value={quotaBytes === null ? strings.quota.none : bytes(quotaBytes)}
        notes={[]}
        action={hasFullAccess.value ? change : undefined}
        {...disclosure("quota")}
      >
        {(close) => <QuotaForm bucket={bucket} onSave={save} onClose={close} />}
      </Row>
    </>
  );
}

interface FormProps {
  readonly bucket: BucketDetails;
  readonly onSave: (edit: BucketEdit) => Promise<void>;
  readonly onClose: () => void;
}

function KeysForm({ bucket, ...form }: FormProps) {
  const [minioKeys, setMinioKeys] = useState(bucket.minioKeys);
  const { keys: strings } = text.value.rules.bucket;
  return (
    <EditForm {...form} strings={strings} edit={{ minioKeys }}>
      <Choice type="radio" name="choice" label={strings.s3} checked={!minioKeys} onChange={() => setMinioKeys(false)} />
      <Choice
        type="radio"
        name="choice"
        label={strings.minio}
        checked={minioKeys}
        onChange={() => setMinioKeys(true)}
      />
    </EditForm>
  );
}

function IdleUploadsForm({ bucket: { idleUploadsDays: before }, ...form }: FormProps) {
  const shown = periodOf(before || 7);
  const [draft, setDraft] = useState({ isOn: before > 0, amount: String(shown.amount), unit: shown.unit });
  const { bucket, fields } = text.value.rules;
  const strings = bucket.idleUploads;
  const days = draft.isOn ? daysOf(draft) : 0;
  const isShorter = days !== undefined && days > 0 && (before === 0 || days < before);
  return (
    <EditForm
      {...form}
      strings={strings}
      edit={days === undefined ? undefined : { idleUploadsDays: days }}
      problem={fields.invalid(maxAmount(draft.unit))}
      warning={isShorter ? strings.warning(period(days)) : undefined}
    >
      <Choice
        type="radio"
        name="choice"
        label={strings.never}
        checked={!draft.isOn}
        onChange={() => setDraft({ ...draft, isOn: false })}
      />
      <Choice
        type="radio"
        name="choice"
        label={strings.set}
        checked={draft.isOn}
        onChange={() => setDraft({ ...draft, isOn: true })}
      />
      <div class="setting-fields">
        <PeriodFields draft={draft} units={units} onChange={(typed) => setDraft({ ...draft, ...typed, isOn: true })} />
      </div>
    </EditForm>
  );
}

function QuotaForm({ bucket, ...form }: FormProps) {
  const [fields, setFields] = useState(quotaFields(bucket.quotaBytes));
  const quotaBytes = parseQuota(fields);
  return (
    <EditForm
      {...form}
      strings={text.value.rules.bucket.quota}
      edit={quotaBytes === undefined ? undefined : { quotaBytes }}
      problem={text.value.access.quota.invalid}
    >
      <QuotaInputs fields={fields} onChange={setFields} />
    </EditForm>
  );
}

interface EditFormProps extends Omit<FormProps, "bucket"> {
  readonly strings: { readonly title: string; readonly help: string };
  /** Undefined while the fields are invalid; `problem` is shown then. */
  readonly edit: BucketEdit | undefined;
  readonly problem?: string;
  /** What the change destroys. */
  readonly warning?: string | undefined;
  readonly children: ComponentChildren;
}

function EditForm({ strings: { title, help }, edit, problem, warning, onSave, onClose, children }: EditFormProps) {
  const { isBusy, error, submit } = useAction();
  const { rules: strings, cancel } = text.value;
  const apply = async () => {
    if (edit === undefined) return;
    await onSave(edit);
    onClose();
  };
  return (
    <form class="fields" onSubmit={submit(apply)}>
      <p class="dim">{help}</p>
      <fieldset aria-label={title}>{children}</fieldset>
      {edit === undefined && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      <div class="dry-run" role="status">
        {warning !== undefined && <p class="caution">{warning}</p>}
      </div>
      <ErrorMessage error={error} />
      <div class="dialog-actions">
        <Button disabled={isBusy} onClick={onClose}>
          {cancel}
        </Button>
        <button
          type="submit"
          class={warning === undefined ? "button primary" : "button grave"}
          disabled={edit === undefined}
          aria-busy={isBusy}
        >
          {strings.apply}
        </button>
      </div>
    </form>
  );
}
