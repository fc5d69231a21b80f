/**
 * The version history in the file details panel: the noncurrent versions, moves and deletions that the folder retains
 * for this name, with buttons to restore them.
 */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { FileRecordJson, FileVersion, HistoryEvent } from "../../../client/index.ts";
import { useAction, useQuery } from "../../components/async-hooks.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Time } from "../../components/time.tsx";
import { bytes } from "../../format.ts";
import { applyChange } from "../../state/files/listing.ts";
import { client } from "../../state/session.ts";
import { take } from "../../state/take.ts";
import { text } from "../../text/text.ts";

const maxShown = 20;

export function VersionHistory({ record: { name, version } }: { readonly record: FileRecordJson }) {
  const { isBusy, error, run } = useAction();
  const { data: versions = [] } = useQuery(`${version}`, async (signal) => {
    const entries = client.peek()?.versions.entries(name, { signal });
    const all = entries === undefined ? [] : await take(entries, maxShown);
    // Skip versions that were restored under this name: each is listed at its later position, or is the current file.
    return all.filter((entry) => ("type" in entry ? entry.to !== name : entry.ended !== null));
  });
  const { history: strings } = text.value;
  if (versions.length === 0) return null;
  const restore = async (wanted: number) => {
    const record = await client.peek()?.versions.revert(name, wanted);
    if (record !== undefined) applyChange(name, record);
  };
  return (
    <section>
      <h3>{strings.title}</h3>
      <ErrorMessage error={error} />
      <ul class="history">
        {versions.map((entry) => (
          <li key={`${"type" in entry ? entry.type : ""}${entry.version}`}>
            <HistoryEntry entry={entry} />
            {!("type" in entry && entry.type === "deleted") && (
              <button
                type="button"
                class="button quiet"
                disabled={isBusy}
                onClick={() => void run(() => restore(entry.version))}
              >
                {strings.restore}
              </button>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

function HistoryEntry({ entry }: { readonly entry: FileVersion | HistoryEvent }) {
  const { history: strings } = text.value;
  const describe = ({ type, to }: HistoryEvent) =>
    type === "deleted" ? strings.deleted : strings.moved(to && escapeUnprintable(to));
  return (
    <>
      <Time at={"type" in entry ? entry.at : entry.since} />
      <span>{"type" in entry ? describe(entry) : bytes(entry.size)}</span>
    </>
  );
}
