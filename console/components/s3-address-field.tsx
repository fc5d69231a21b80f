/** Asks for the public address of S3, if the node does not know it. */

import { useId } from "preact/hooks";
import { needsS3Address, s3Address, setS3Address, typedS3Address } from "../state/s3-address.ts";
import { text } from "../text/text.ts";
import { Field } from "./form-fields.tsx";

export function S3AddressField() {
  const helpId = useId();
  if (!needsS3Address.value) return null;
  const strings = text.value.access.publishing;
  const isInvalid = typedS3Address.value !== "" && s3Address.value === undefined;
  return (
    <>
      <Field
        label={strings.s3Address}
        inputMode="url"
        spellcheck={false}
        autocapitalize="none"
        placeholder="https://s3.example.org"
        value={typedS3Address.value}
        aria-invalid={isInvalid}
        aria-describedby={helpId}
        onInput={({ currentTarget }) => setS3Address(currentTarget.value)}
      />
      <p id={helpId} class="dim">
        {isInvalid ? strings.s3AddressInvalid : strings.s3AddressHelp}
      </p>
    </>
  );
}
