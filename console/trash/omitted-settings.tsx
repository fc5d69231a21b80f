/** Names the settings that did not return with deleted buckets, in the report of a restore. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ReturnedBucket } from "../../client/wire/versions.ts";
import { text } from "../text/text.ts";

export function OmittedSettings({ buckets }: { readonly buckets: readonly ReturnedBucket[] }) {
  const { settingsOmitted } = text.value.fromBackup;
  // Requests that run side by side may each report the same bucket.
  const notes = new Set(
    buckets.flatMap(({ name, omitted }) =>
      omitted.length > 0 ? settingsOmitted(escapeUnprintable(name), omitted.join(", ")) : [],
    ),
  );
  return (
    <>
      {Array.from(notes, (note) => (
        <p key={note}>{note}</p>
      ))}
    </>
  );
}
