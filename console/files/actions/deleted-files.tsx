/**
 * The "Deleted files" dialog. It lists a folder's deleted files that can still be restored, most recently deleted
 * first, and restores the selected ones.
 */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Time } from "../../components/time.tsx";
import { bytes } from "../../format.ts";
import { runBatch } from "../../state/files/batch.ts";
import { client } from "../../state/session.ts";
import { take } from "../../state/take.ts";
import { text } from "../../text/text.ts";

const maxRead = 10_000;
const maxShown = 500;

export function DeletedFiles({ folder, onClose }: { readonly folder: string; readonly onClose: () => void }) {
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const { data: deleted, error } = useQuery(folder, async (signal) => {
    const versions = client.peek()?.versions.list({ prefix: folder, deleted: true, signal });
    const all = versions === undefined ? [] : await take(versions, maxRead);
    return all.toSorted((one, other) => (other.endedAt ?? "").localeCompare(one.endedAt ?? ""));
  });
  const { deleted: strings, history, loading } = text.value;
  const shown = (deleted ?? []).slice(0, maxShown);
  const select = (names: readonly string[], isSelected: boolean) =>
    setSelected(new Set(isSelected ? [...selected, ...names] : [...selected].filter((name) => !names.includes(name))));
  const restore = async () => {
    const targets = shown.filter(({ name }) => selected.has(name)).map((version) => ({ ...version, etag: "" }));
    void runBatch(targets, { type: "restore" }, targets.length);
  };
  return (
    <Confirm
      title={strings.title}
      detail={
        deleted === undefined && error === undefined ? loading : strings.detail(deleted?.length ?? 0, shown.length)
      }
      action={history.restore}
      isReady={selected.size > 0}
      onClose={onClose}
      onConfirm={restore}
    >
      <ErrorMessage error={error} />
      {shown.length > 0 && (
        <ul class="deleted-files" aria-label={strings.title} tabIndex={0}>
          <li>
            <label class="choice">
              <input
                type="checkbox"
                checked={selected.size === shown.length}
                onChange={({ currentTarget: { checked } }) =>
                  select(
                    shown.map(({ name }) => name),
                    checked,
                  )
                }
              />
              <span>{strings.all}</span>
            </label>
          </li>
          {shown.map(({ name, size, endedAt }) => (
            <li key={name}>
              <label class="choice">
                <input
                  type="checkbox"
                  checked={selected.has(name)}
                  onChange={({ currentTarget: { checked } }) => select([name], checked)}
                />
                <span class="name">{escapeUnprintable(name.slice(folder.length))}</span>
                <span class="dim">
                  {bytes(size)}, {endedAt !== null && <Time at={endedAt} />}
                </span>
              </label>
            </li>
          ))}
        </ul>
      )}
    </Confirm>
  );
}
