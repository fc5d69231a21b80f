/** The operator's dialog that sets or removes a client's quota. It shows the effect before the change applies. */

import { useState } from "preact/hooks";
import type { ClientEntry } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { parseQuota, type QuotaUnit, quotaFields, quotaUnits, usedQuota } from "../state/access/quota.ts";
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
      <div class="quota-fields">
        <label>
          <span>{strings.title}</span>
          <input
            inputMode="decimal"
            placeholder={strings.none}
            value={fields.amount}
            aria-invalid={quotaBytes === undefined}
            aria-describedby="quota-effect"
            onInput={({ currentTarget }) => setFields({ ...fields, amount: currentTarget.value })}
          />
        </label>
        <label>
          <span>{strings.unit}</span>
          <select
            value={fields.unit}
            onChange={({ currentTarget }) => setFields({ ...fields, unit: currentTarget.value as QuotaUnit })}
          >
            {Object.keys(quotaUnits).map((unit) => (
              <option key={unit}>{unit}</option>
            ))}
          </select>
        </label>
      </div>
      <p id="quota-effect" role="status">
        <Effect quotaBytes={quotaBytes} used={used} />
      </p>
    </Confirm>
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
