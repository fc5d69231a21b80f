/** One row of the Buckets page. */

import { spaceKinds } from "../../client/display/space.ts";
import type { Bucket, FolderSpace } from "../../client/index.ts";
import { BackupState } from "../backup/backup-status.tsx";
import { Button } from "../components/button.tsx";
import { bytes } from "../format.ts";
import { describePublic } from "../rules/describe.ts";
import type { BucketRow } from "../state/files/space.ts";
import { filesLink, trashLink } from "../state/route.ts";
import { text } from "../text/text.ts";
import { freeableKinds, placeName } from "./free-space-dialog.tsx";

interface LineProps {
  readonly row: BucketRow;
  /** The size that fills a bar. */
  readonly largestBytes: number;
  readonly onOpen: (folder: string) => void;
  readonly onFree: (space: FolderSpace) => void;
}

export function BucketLine({ row, largestBytes, onOpen, onFree }: LineProps) {
  const { folder, bucket, space } = row;
  const { bucketsPage: strings, rules } = text.value;
  const name = placeName(folder);
  const isUnlisted = folder !== "" && bucket === undefined;
  const isDeleted = isUnlisted && space?.current.files === 0 && space.uploads.files === 0;
  return (
    <tr>
      <th scope="row">
        <a href={isDeleted ? trashLink(folder) : filesLink(folder)}>{name}</a>
        {isUnlisted && <small>{isDeleted ? strings.deleted : strings.notInS3}</small>}
      </th>
      <td class="space-cell">
        {space !== undefined && <SpaceBar space={space} largestBytes={largestBytes} />}
        {space === undefined && bucket?.usage !== undefined && (
          <small>
            {strings.space.current} {bytes(bucket.usage.bytes)}
          </small>
        )}
        {bucket !== undefined && <Quota bucket={bucket} />}
      </td>
      <td>{folder !== "" && describePublic(folder)}</td>
      <td>{bucket !== undefined && <BackupState backup={bucket.backup} />}</td>
      <td class="act">
        {space !== undefined && freeableKinds(space).length > 0 && (
          <Button class="quiet" aria-label={strings.free.title(name)} onClick={() => onFree(space)}>
            {strings.free.action}
          </Button>
        )}
        {folder !== "" && (
          <Button class="quiet" aria-label={rules.settingsOf(name)} onClick={() => onOpen(folder)}>
            {rules.settings}
          </Button>
        )}
      </td>
    </tr>
  );
}

function Quota({ bucket: { quotaBytes, usage } }: { readonly bucket: Bucket }) {
  if (!quotaBytes || usage === undefined) return null;
  const { title, used } = text.value.access.quota;
  const fraction = (usage.bytes + usage.s3Versions.bytes) / quotaBytes;
  const line = `${title}: ${used(quotaBytes, fraction)}`;
  return <small>{fraction >= 1 ? <em>{line}</em> : line}</small>;
}

function SpaceBar({ space, largestBytes }: { readonly space: FolderSpace; readonly largestBytes: number }) {
  const kinds = spaceKinds.filter((kind) => space[kind].files > 0);
  return (
    <>
      <div class="space-bar" aria-hidden="true">
        {kinds.map((kind) => (
          <span
            key={kind}
            class={`space-${kind}`}
            style={{ width: `${(100 * space[kind].bytes) / (largestBytes || 1)}%` }}
          />
        ))}
      </div>
      <div class="space-words">
        {kinds.map((kind) => (
          <span key={kind} class={`space-${kind}`}>
            {text.value.bucketsPage.space[kind]} {bytes(space[kind].bytes)}
          </span>
        ))}
      </div>
    </>
  );
}
