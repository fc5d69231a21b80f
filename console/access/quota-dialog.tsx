/** The operator's dialog that sets or removes a client's quota. It shows the effect before the change applies. */

import { useState } from "preact/hooks";
import type { ClientEntry } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { Field, Select } from "../components/form-fields.tsx";
import {
  parseQuota,
  type QuotaFields,
  type QuotaUnit,
  quotaFields,
  quotaUnits,
  usedQuota,
} from "../state/access/quota.ts";
import { text } from "../text/text.ts";

interface QuotaDialogProps {
  readonly client: ClientEntry;
  /** The client's name, ready to display. */
  readonly name: string;
  readonly onClose: () => void;
  readonly onSave: (quotaBytes: number | null) => Promise<void>;
}

export function QuotaDialog({ client, name, onClose, onSave }: QuotaDialogProps) {
  const { quota: strings } = text.value.access;
  const [fields, setFields] = useState(quotaFields(client.quotaBytes));
  const quotaBytes = parseQuota(fields);
  const used = usedQuota(client);
  return (
    <Confirm
      title={strings.edit(name)}
      detail={strings.detail(used)}
      action={strings.save}
      isReady={quotaBytes !== undefined}
      onClose={onClose}
      onConfirm={async () => quotaBytes !== undefined && (await onSave(quotaBytes))}
    >
      <QuotaInputs fields={fields} describedBy="quota-effect" onChange={setFields} />
      <p id="quota-effect" role="status">
        <Effect quotaBytes={quotaBytes} used={used} />
      </p>
    </Confirm>
  );
}

interface InputsProps {
  readonly fields: QuotaFields;
  /** The label of an amount that must not be empty. */
  readonly requiredAs?: string;
  readonly describedBy?: string | undefined;
  readonly onChange: (fields: QuotaFields) => void;
}

/** The amount and the unit of a quota, or of another limit in bytes. */
export function QuotaInputs({ fields, requiredAs, describedBy, onChange }: InputsProps) {
  const { quota: strings } = text.value.access;
  const isRequired = requiredAs !== undefined;
  const amount = parseQuota(fields);
  return (
    <div class="quota-fields">
      <Field
        label={requiredAs ?? strings.title}
        inputMode="decimal"
        placeholder={isRequired ? undefined : strings.none}
        value={fields.amount}
        aria-invalid={amount === undefined || (isRequired && amount === null)}
        aria-describedby={describedBy}
        onInput={({ currentTarget }) => onChange({ ...fields, amount: currentTarget.value })}
      />
      <Select
        label={strings.unit}
        options={Object.keys(quotaUnits).map((unit) => [unit, unit])}
        value={fields.unit}
        onChange={({ currentTarget }) => onChange({ ...fields, unit: currentTarget.value as QuotaUnit })}
      />
    </div>
  );
}

function Effect({ quotaBytes, used }: { readonly quotaBytes: number | null | undefined; readonly used: number }) {
  const { quota: strings } = text.value.access;
  if (quotaBytes === undefined) return <em>{strings.invalid}</em>;
  if (quotaBytes === null) return <>{strings.unlimited}</>;
  return quotaBytes < used ? (
    <em>{strings.exceeded(used - quotaBytes)}</em>
  ) : (
    <>{strings.remaining(quotaBytes - used)}</>
  );
}
