/** The trash lists only deleted files. This note says what all earlier versions of a bucket, or of all files, take. */

import { useQuery } from "../components/async-hooks.ts";
import { may } from "../state/access/own-key.ts";
import { readSpace } from "../state/files/space.ts";
import { finishedJobs } from "../state/history/trash-job.ts";
import { bucketsLink } from "../state/route.ts";
import { text } from "../text/text.ts";

export function EarlierNote({ folder }: { readonly folder: string }) {
  const { data: size = 0 } = useQuery(`${finishedJobs.value}`, async (signal) => {
    const space =
      folder.slice(0, -1).includes("/") || !may("delete", folder) ? undefined : await readSpace(folder, signal);
    const inside = space?.folders.filter((each) => (folder === "" ? space.isPartial !== true : each.folder === folder));
    return inside?.reduce((sum, { earlier }) => sum + earlier.bytes, 0);
  });
  if (size === 0) return null;
  const strings = text.value.bucketsPage;
  return (
    <div class="history-note">
      <p>{strings.earlierTake(size)}</p>
      <a class="button quiet" href={bucketsLink}>
        {strings.free.action}
      </a>
    </div>
  );
}
