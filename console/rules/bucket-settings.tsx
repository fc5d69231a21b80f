/** The rows of the settings panel that only a bucket has: its S3 keys, quota and policy. */

import { useState } from "preact/hooks";
import type { BucketDetails, BucketEdit } from "../../client/index.ts";
import { BucketPolicyDialog } from "../access/policy-dialog.tsx";
import { QuotaInputs } from "../access/quota-dialog.tsx";
import { useAction } from "../components/async-hooks.ts";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { bytes } from "../format.ts";
import { hasFullAccess, may } from "../state/access/own-key.ts";
import { parseQuota, quotaFields } from "../state/access/quota.ts";
import { readSettings } from "../state/rules/rules.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { ReviewedForm } from "./reviewed-form.tsx";
import { type BucketRowProps, Row } from "./setting-row.tsx";

export function KeysRow({ bucket, ...disclosure }: BucketRowProps) {
  if (bucket === undefined) return null;
  const strings = text.value.rules.bucket.keys;
  return (
    <Row
      {...disclosure}
      title={strings.title}
      value={bucket.minioKeys ? strings.minio : strings.s3}
      notes={[]}
      action={may("configure", `${bucket.name}/`) ? text.value.rules.change : undefined}
    >
      {(close) => <KeysForm bucket={bucket} onClose={close} />}
    </Row>
  );
}

export function QuotaRow({ bucket, ...disclosure }: BucketRowProps) {
  if (bucket === undefined) return null;
  const strings = text.value.rules.bucket.quota;
  return (
    <Row
      {...disclosure}
      title={strings.title}
      value={bucket.quotaBytes === null ? strings.none : bytes(bucket.quotaBytes)}
      notes={[]}
      action={hasFullAccess.value ? text.value.rules.change : undefined}
    >
      {(close) => <QuotaForm bucket={bucket} onClose={close} />}
    </Row>
  );
}

export function PolicyRow({ bucket, isOpen, onToggle }: BucketRowProps) {
  const { error, run } = useAction();
  const { rules, access } = text.value;
  if (bucket === undefined || client.value === undefined || !hasFullAccess.value) return null;
  return (
    <>
      <Row
        title={access.policies.bucketPolicy}
        value={rules.config.policy}
        notes={[]}
        action={rules.change}
        {...{ isOpen, onToggle }}
      />
      <ErrorMessage error={error} />
      {isOpen && (
        <BucketPolicyDialog
          client={client.value}
          bucket={bucket.name}
          onSaved={() => void run(() => readSettings([`${bucket.name}/`]))}
          onClose={() => onToggle(false)}
        />
      )}
    </>
  );
}

interface FormProps {
  readonly bucket: BucketDetails;
  readonly onClose: () => void;
}

function KeysForm({ bucket, ...form }: FormProps) {
  const [minioKeys, setMinioKeys] = useState(bucket.minioKeys);
  const { keys: strings } = text.value.rules.bucket;
  return (
    <ReviewedForm {...form} edit={{ minioKeys }} onApply={saveTo(bucket.name)}>
      <p class="dim">{strings.help}</p>
      <fieldset aria-label={strings.title}>
        <Choice
          type="radio"
          name="choice"
          label={strings.s3}
          checked={!minioKeys}
          onChange={() => setMinioKeys(false)}
        />
        <Choice
          type="radio"
          name="choice"
          label={strings.minio}
          checked={minioKeys}
          onChange={() => setMinioKeys(true)}
        />
      </fieldset>
    </ReviewedForm>
  );
}

function QuotaForm({ bucket, ...form }: FormProps) {
  const [fields, setFields] = useState(quotaFields(bucket.quotaBytes));
  const quotaBytes = parseQuota(fields);
  const strings = text.value.rules.bucket.quota;
  return (
    <ReviewedForm
      {...form}
      edit={quotaBytes === undefined ? undefined : { quotaBytes }}
      problem={text.value.access.quota.invalid}
      onApply={saveTo(bucket.name)}
    >
      <p class="dim">{strings.help}</p>
      <fieldset aria-label={strings.title}>
        <QuotaInputs fields={fields} onChange={setFields} />
      </fieldset>
    </ReviewedForm>
  );
}

function saveTo(name: string) {
  return (edit: BucketEdit) => client.peek()?.editBucket(name, edit);
}
