/** What the dialogs that add the backup and a mirror both ask for and show. */

import { restoreCommand, restoreNotes } from "../../client/display/restore-command.ts";
import type { AddedMirror, AddedRemote, AddMirrorRequest } from "../../client/index.ts";
import { ShellCommands } from "../access/shell-commands.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { cluster } from "../state/cluster.ts";
import { locale } from "../state/preferences.ts";
import { text } from "../text/text.ts";

export function StoreFields() {
  const strings = text.value.setUpBackup;
  return (
    <>
      <Field
        label={strings.address}
        name="address"
        inputMode="url"
        required
        placeholder="https://s3.example.com/bucket"
      />
      <Field label={strings.accessKey} name="access-key" required autocomplete="off" spellcheck={false} />
      {/* In a password field, the browser would offer the operator's own password. */}
      <Field label={strings.secretKey} name="secret-key" required autocomplete="off" spellcheck={false} />
      <Field label={strings.region} name="region" placeholder="us-east-1" autocomplete="off" spellcheck={false} />
    </>
  );
}

export function RestoreText({ store }: { readonly store: AddedRemote | AddedMirror }) {
  const strings = text.value.setUpBackup;
  const commands = [restoreCommand(store), ...restoreNotes(locale.value)].join("\n");
  return (
    <>
      <ShellCommands commands={commands} label={strings.restoreCommand} />
      {store.keepsVersions && <p class="problem">{strings.keepsVersions}</p>}
    </>
  );
}

export function storeOf(form: HTMLFormElement): Pick<AddMirrorRequest, "address" | "region" | "credentials"> {
  const value = (field: string) => fieldValue(form, field);
  const credentials = { accessKeyId: value("access-key"), secretAccessKey: value("secret-key") };
  return { address: value("address"), region: value("region") || undefined, credentials };
}

/** Nodes, remotes and mirrors share their names. */
export function freeName(stem: string): string {
  const { nodes = [], remotes = [], mirrors = [] } = cluster.peek() ?? {};
  const taken = [...nodes.map(({ id }) => id), ...[...remotes, ...mirrors].map(({ name }) => name.toLowerCase())];
  let name = stem;
  for (let number = 2; taken.includes(name); number += 1) name = `${stem}-${number}`;
  return name;
}
