/** The table of links to folders, with a button that ends each. The Access page shows all, and a dialog one folder's. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient, FolderLinkJson } from "../../client/index.ts";
import { lastUseText } from "../access/last-use.ts";
import { ActionTable } from "../components/action-table.tsx";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { Time } from "../components/time.tsx";
import { filesLink } from "../state/route.ts";
import { text } from "../text/text.ts";

interface LinkListProps {
  readonly client: DepositoClient;
  /** Only the links to this folder, under a heading that is left out if there are none. */
  readonly folder?: string;
  /** Counts the changes that can end links, such as the removal of their maker. */
  readonly changes?: number;
}

export function LinkList({ client, folder, changes = 0 }: LinkListProps) {
  const { folderLinks: strings, access } = text.value;
  const [ended, setEnded] = useState(0);
  const [toEnd, setToEnd] = useState<FolderLinkJson>();
  const isAll = folder === undefined;
  const label = isAll ? strings.title : strings.existing;
  const titles = [strings.folder, strings.kind, strings.madeBy, access.expires, access.lastUsed, strings.received];
  return (
    <div class="folder-links">
      <PagedList
        label={label}
        read={(request) =>
          client.folderLinks.page({ ...request, folder }).then(({ links, next }) => ({ entries: links, next }))
        }
        version={`${changes} ${ended}`}
        pageSize={isAll ? 20 : 10}
        none={isAll && <p>{strings.none}</p>}
      >
        {({ entries: links }) =>
          links.length > 0 && (
            <>
              {!isAll && <h3>{label}</h3>}
              <ActionTable label={label} titles={titles}>
                {links.map((link) => (
                  <LinkRow key={link.id} link={link} onEnd={() => setToEnd(link)} />
                ))}
              </ActionTable>
            </>
          )
        }
      </PagedList>
      {toEnd !== undefined && (
        <Confirm
          title={strings.endTitle(escapeUnprintable(toEnd.folder))}
          detail={strings.endDetail}
          action={strings.end}
          isDestructive
          onClose={() => setToEnd(undefined)}
          onConfirm={async () => {
            await client.folderLinks.end(toEnd.id);
            setEnded((previous) => previous + 1);
          }}
        />
      )}
    </div>
  );
}

function LinkRow({ link, onEnd }: { readonly link: FolderLinkJson; readonly onEnd: () => void }) {
  const { folderLinks: strings, access } = text.value;
  const { id, kind, folder, madeBy, expiresAt, lastUsedAt, limitBytes, receivedBytes = 0 } = link;
  return (
    <tr>
      <th scope="row">
        <a href={filesLink(folder)}>{escapeUnprintable(folder)}</a>
        <small class="mono">{id}</small>
      </th>
      <td>{strings[kind].kind}</td>
      <td class="maker" data-title={strings.madeBy}>
        {escapeUnprintable(madeBy)}
      </td>
      <td data-title={access.expires}>
        <Time at={expiresAt} />
      </td>
      <td data-title={access.lastUsed}>{lastUseText(lastUsedAt ?? null)}</td>
      {limitBytes === undefined ? (
        <td />
      ) : (
        <td data-title={strings.received}>{strings.receivedOf(receivedBytes, limitBytes)}</td>
      )}
      <td class="act">
        <Button class="quiet" aria-label={strings.endLink(id)} onClick={onEnd}>
          {strings.end}
        </Button>
      </td>
    </tr>
  );
}
