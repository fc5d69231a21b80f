/**
 * The Access page's dialogs for a new access key: the form that creates the key, and the one-time view of its secret.
 */

import { useState } from "preact/hooks";
import { allows, presetActions } from "../../client/base/rights.ts";
import type { CreatedKey, DepositoClient, KeyRequest } from "../../client/index.ts";
import { Confirm } from "../components/dialog.tsx";
import { Choice, Field, fieldValue, Select } from "../components/form-fields.tsx";
import { confirmMissingBuckets } from "../state/access/missing-buckets.ts";
import { hasFullAccess } from "../state/access/own-key.ts";
import { type Program, programSettings, programs } from "../state/access/program-settings.ts";
import { foldersOf, keyRightsOf, type RightRow, rowsOf } from "../state/access/rights-draft.ts";
import { cluster } from "../state/cluster.ts";
import { s3Address } from "../state/s3-address.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";
import { RightsFields } from "./rights-fields.tsx";
import { S3Connection } from "./s3-connection.tsx";
import { ShellCommands } from "./shell-commands.tsx";
import { ShownOnce } from "./shown-once.tsx";

const dayMs = 86_400_000;
/** The node refuses a later expiry for a person from the identity provider. */
export const maxPersonDays = 30;
/** A name of this shape is also proposed as the key's id. */
const plainId = /^[\w.-]{3,128}$/;

interface CreateKeyDialogProps {
  readonly client: DepositoClient;
  readonly onClose: () => void;
  readonly onCreated: (created: CreatedKey) => void;
}

export function CreateKeyDialog({ client, onClose, onCreated }: CreateKeyDialogProps) {
  const [rows, setRows] = useState(rowsOf([{ prefix: "", actions: presetActions.read }]));
  const isPerson = account.value?.displayName !== undefined;
  const [days, setDays] = useState(isPerson ? String(maxPersonDays) : "");
  const [label, setLabel] = useState("");
  const [typedId, setTypedId] = useState<string>();
  const { access: strings } = text.value;
  const expiryOptions = Object.entries(strings.expiryOptions).filter(
    ([value]) => !isPerson || (value !== "" && Number(value) <= maxPersonDays),
  );
  const { rights, denied } = foldersOf(rows);
  const writesAll = hasFullAccess.value && allows(rights, "delete", "") && denied.length === 0;
  const canBeAdmin = writesAll && days === "";
  const create = async (form: HTMLFormElement) => {
    await confirmMissingBuckets(client, rows);
    onCreated(await client.addKey(readKeyForm(form, rows)));
  };
  return (
    <Confirm
      title={strings.create}
      detail={strings.createDetail}
      action={strings.create}
      isReady={rows.some(({ actions }) => actions.length > 0)}
      onClose={onClose}
      onConfirm={create}
    >
      <Field
        label={strings.label}
        name="label"
        maxLength={200}
        onInput={({ currentTarget }) => setLabel(currentTarget.value.trim())}
      />
      <Field
        label={strings.keyId}
        name="keyId"
        value={typedId ?? (plainId.test(label) ? label : "")}
        placeholder={strings.generatedId}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        onInput={({ currentTarget }) => setTypedId(currentTarget.value)}
      />
      <RightsFields rows={rows} holder="key" onChange={setRows} />
      {writesAll && <p class="caution">{strings.writesAll}</p>}
      <Select
        label={strings.expires}
        options={expiryOptions}
        value={days}
        name="days"
        onChange={({ currentTarget }) => setDays(currentTarget.value)}
      />
      {canBeAdmin && <Choice label={strings.adminChoice} name="admin" />}
    </Confirm>
  );
}

function readKeyForm(form: HTMLFormElement, rows: readonly RightRow[]): KeyRequest {
  const [label, days] = [fieldValue(form, "label"), fieldValue(form, "days")];
  return {
    label: label === "" ? null : label,
    keyId: fieldValue(form, "keyId") || undefined,
    endsAt: days === "" ? null : new Date(Date.now() + Number(days) * dayMs).toISOString(),
    ...(new FormData(form).has("admin") ? { can: "write", admin: true } : keyRightsOf(rows)),
  };
}

/** Shows the id and secret of a new key until the user confirms that they are saved. */
export function NewSecretDialog({ created, onClose }: { readonly created: CreatedKey; readonly onClose: () => void }) {
  const { access: strings } = text.value;
  return (
    <ShownOnce
      title={strings.created}
      onClose={onClose}
      detail={strings.createdHelp}
      values={[
        [strings.keyId, created.keyId],
        [strings.secret, created.secret],
      ]}
    >
      <S3Connection />
      <ProgramSettings created={created} />
    </ShownOnce>
  );
}

/** The ready-made settings of a new access key, for the S3 program that the user picks. */
function ProgramSettings({ created }: { readonly created: CreatedKey }) {
  const { programs: strings } = text.value.access;
  const [program, setProgram] = useState<Program>("aws");
  const endpoint = cluster.value?.s3;
  if (endpoint === undefined) return null;
  if (endpoint === null) return <p class="dim">{strings.noS3}</p>;
  return (
    <div class="fields">
      <fieldset class="programs">
        <legend>{strings.title}</legend>
        {programs.map((each) => (
          <Choice
            key={each}
            label={each}
            type="radio"
            name="program"
            checked={each === program}
            onChange={() => setProgram(each)}
          />
        ))}
      </fieldset>
      {s3Address.value !== undefined && (
        <ShellCommands
          commands={programSettings(program, created, s3Address.value)}
          label={strings.commandsFor(program)}
        />
      )}
      <p class="dim">{strings.help}</p>
    </div>
  );
}
