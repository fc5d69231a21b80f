/**
 * The Access page's dialogs for a new access key: the form that creates the key, and the one-time view of its secret.
 */

import { useState } from "preact/hooks";
import type { CreatedKey, DepositoClient, NewKey } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { Choice, Field, fieldValue, Select } from "../components/form-fields.tsx";
import { S3AddressField } from "../components/s3-address-field.tsx";
import { ChooseFolderDialog } from "../files/actions/choose-folder-dialog.tsx";
import { hasFullAccess } from "../state/access/own-key.ts";
import { type Program, programSettings, programs } from "../state/access/program-settings.ts";
import { cluster } from "../state/cluster.ts";
import { s3Address } from "../state/s3-address.ts";
import { account } from "../state/session.ts";
import { text } from "../text/text.ts";
import { LeftBehindNote } from "./left-behind-note.tsx";
import { ShellCommands } from "./shell-commands.tsx";
import { ShownOnce } from "./shown-once.tsx";

const dayMs = 86_400_000;
/** The node refuses a later expiry for a person from the identity provider. */
const maxPersonDays = 30;

interface CreateKeyDialogProps {
  readonly client: DepositoClient;
  readonly onClose: () => void;
  readonly onCreated: (created: CreatedKey) => void;
}

export function CreateKeyDialog({ client, onClose, onCreated }: CreateKeyDialogProps) {
  const [folder, setFolder] = useState("");
  const [can, setCan] = useState("read");
  const isPerson = account.value?.displayName !== undefined;
  const [days, setDays] = useState(isPerson ? String(maxPersonDays) : "");
  const [isBrowsing, setBrowsing] = useState(false);
  const { access: strings, actions } = text.value;
  const expiryOptions = Object.entries(strings.expiryOptions).filter(
    ([value]) => !isPerson || (value !== "" && Number(value) <= maxPersonDays),
  );
  const canBeAdmin = hasFullAccess.value && can === "write" && ["", "/"].includes(folder.trim()) && days === "";
  return (
    <>
      <Confirm
        title={strings.create}
        detail={strings.createDetail}
        action={strings.create}
        onClose={onClose}
        onConfirm={async (form) => onCreated(await client.addKey(readKeyForm(form)))}
      >
        <Field label={strings.label} name="label" maxLength={200} />
        <Select
          label={strings.can}
          options={Object.entries(strings.rights)}
          name="can"
          onChange={({ currentTarget }) => setCan(currentTarget.value)}
        />
        {/* The path can also be typed, because a key may be for a folder that does not exist yet. */}
        <div class="field-with-button">
          <Field
            label={strings.folder}
            name="folder"
            value={folder}
            spellcheck={false}
            autocapitalize="none"
            aria-describedby="folder-help"
            onInput={({ currentTarget }) => setFolder(currentTarget.value)}
          />
          <Button onClick={() => setBrowsing(true)}>{actions.picker.browse}</Button>
        </div>
        <p id="folder-help" class="dim">
          {strings.folderHelp}
        </p>
        <div role="status">
          {folder !== "" && <LeftBehindNote prefix={folder.replace(/\/?$/, "/").replace(/^\/$/, "")} />}
        </div>
        <Select
          label={strings.expires}
          options={expiryOptions}
          value={days}
          name="days"
          onChange={({ currentTarget }) => setDays(currentTarget.value)}
        />
        {canBeAdmin && <Choice label={strings.adminChoice} name="admin" />}
      </Confirm>
      {isBrowsing && (
        <ChooseFolderDialog action={actions.picker.choose} onChoose={setFolder} onClose={() => setBrowsing(false)} />
      )}
    </>
  );
}

function readKeyForm(form: HTMLFormElement): NewKey {
  const [label, folder, days] = [fieldValue(form, "label"), fieldValue(form, "folder"), fieldValue(form, "days")];
  return {
    label: label === "" ? null : label,
    can: fieldValue(form, "can") as NewKey["can"],
    folder: folder === "" || folder.endsWith("/") ? folder : `${folder}/`,
    endsAt: days === "" ? null : new Date(Date.now() + Number(days) * dayMs).toISOString(),
    admin: new FormData(form).has("admin"),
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
      <S3AddressField />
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
