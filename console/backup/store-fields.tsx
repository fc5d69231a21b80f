/** The address and key of a bucket in another S3 service, which the backup and a mirror both need. */

import type { AddMirrorRequest } from "../../client/index.ts";
import { Field, fieldValue } from "../components/form-fields.tsx";
import { cluster } from "../state/cluster.ts";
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
