/** A bucket's S3 versioning in the settings panel. Each state has one way out, so the form only confirms. */

import { useState } from "preact/hooks";
import type { BucketVersioning } from "../../client/index.ts";
import { may } from "../state/access/own-key.ts";
import { readSettings } from "../state/rules/rules.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { ReviewedForm } from "./reviewed-form.tsx";
import { type BucketRowProps, Row } from "./setting-row.tsx";

export function VersioningRow({ bucket, isLocked, ...disclosure }: BucketRowProps & { readonly isLocked: boolean }) {
  if (bucket?.versioning === undefined) return null;
  const { status } = bucket.versioning;
  const strings = text.value.rules.config.versioning;
  const action = status === "enabled" ? strings.suspend : strings.enable;
  return (
    <Row
      {...disclosure}
      title={strings.title}
      value={strings.states[status]}
      notes={isLocked ? [strings.locked] : []}
      action={!isLocked && may("configure", `${bucket.name}/`) ? action : undefined}
    >
      {(close) => <VersioningForm bucket={bucket.name} status={status} onClose={close} />}
    </Row>
  );
}

interface FormProps extends BucketVersioning {
  readonly bucket: string;
  readonly onClose: () => void;
}

function VersioningForm({ bucket, status, onClose }: FormProps) {
  // A reload while the form is open must not reverse what the user chose.
  const [next] = useState<"enabled" | "suspended">(status === "enabled" ? "suspended" : "enabled");
  const strings = text.value.rules.config.versioning;
  const apply = async () => {
    await client.peek()?.bucketConfig.setVersioning(bucket, next);
    await readSettings();
  };
  return (
    <ReviewedForm
      edit={next}
      review={() => [{ line: strings.cautions[next], tone: "caution" }]}
      onApply={apply}
      onClose={onClose}
    >
      <p class="dim">{strings.help}</p>
    </ReviewedForm>
  );
}
