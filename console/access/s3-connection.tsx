/** The settings that an S3 program needs besides a key. */

import { CopyButton } from "../components/copy-button.tsx";
import { S3AddressField } from "../components/s3-address-field.tsx";
import { region } from "../state/access/program-settings.ts";
import { cluster } from "../state/cluster.ts";
import { s3Address } from "../state/s3-address.ts";
import { text } from "../text/text.ts";

export function S3Connection() {
  const { connection: strings } = text.value.access;
  if (typeof cluster.value?.s3 !== "string") return null;
  const field = (label: string, value: string) => (
    <div>
      <dt>{label}</dt>
      <dd>
        <code>{value}</code> <CopyButton value={value} label={label} />
      </dd>
    </div>
  );
  return (
    <div class="fields s3-connection">
      <S3AddressField />
      <dl>
        {s3Address.value !== undefined && field(strings.endpoint, s3Address.value)}
        {field(strings.region, region)}
        <div>
          <dt>{strings.pathStyle}</dt>
          <dd>{strings.on}</dd>
        </div>
      </dl>
    </div>
  );
}
