/** Leads from the trash and the history, which may lack a file, to the backup's recovery points. */

import { choosePoint } from "../../client/base/choose-point.ts";
import { useQuery } from "../components/async-hooks.ts";
import { hasFullAccess } from "../state/access/own-key.ts";
import { pastLink } from "../state/route.ts";
import { account, client } from "../state/session.ts";
import { text } from "../text/text.ts";

const dayMs = 86_400_000;

/** Returns the recovery points, newest first. Only an administrator gets any. */
export function usePoints() {
  const api = hasFullAccess.value ? client.value : undefined;
  const { data = [] } = useQuery(`${api !== undefined}`, async (signal) => await api?.versions.points({ signal }));
  return data.map(({ id, at }) => ({ point: id, timeMs: Date.parse(at) }));
}

/** The points that have files in the folder. If the backup cannot be searched, all points, whose pages say why. */
function usePointsWith(prefix: string) {
  const api = hasFullAccess.value ? client.value : undefined;
  const { data = [] } = useQuery(`${api !== undefined} ${prefix}`, async (signal) =>
    api?.versions.searchPoints({ prefix, limit: 1, retry: false, signal }).then(
      ({ points }) => points.filter(({ hasFiles }) => hasFiles),
      () => api.versions.points({ signal }),
    ),
  );
  return data;
}

/** Without `timeMs`, the link goes a day back, because the newest point seldom still has a deleted file. */
export function BackupNote({ folder, timeMs }: { readonly folder: string; readonly timeMs?: number }) {
  const points = usePointsWith(folder);
  const { fromBackup: strings } = text.value;
  const found = choosePoint(points, { asOfMs: timeMs ?? Date.now() - dayMs }) ?? points.at(-1);
  if (account.value !== undefined && !hasFullAccess.value)
    return <p class="history-note">{strings.askAdministrator}</p>;
  if (found === undefined) return null;
  return (
    <p class="history-note">
      {strings.missing}
      <a class="button" href={pastLink(Date.parse(found.at), folder, found.id)}>
        {strings.open}
      </a>
    </p>
  );
}
