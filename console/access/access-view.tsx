/**
 * The console's Access page. A client sees its keys, users, groups, links, public folders and policies, a user sees their
 * own rights, keys and links, and an operator sees all clients.
 */

import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { describePublicParts } from "../../client/display/public-parts.ts";
import type { DepositoClient } from "../../client/index.ts";
import { only, publicationList } from "../../client/operations/lists.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { PagedList } from "../components/paged-list.tsx";
import { FolderAddress, PublishDialog, PublishingProblem } from "../files/actions/publish-dialog.tsx";
import { LinkList } from "../links/link-list.tsx";
import { hasFolderLinks, hasFullAccess, may, mayAnywhere, ownRights } from "../state/access/own-key.ts";
import { lastRefusals } from "../state/activity.ts";
import { publishings } from "../state/files/public-folders.ts";
import { filesLink } from "../state/route.ts";
import { account, client, operator, owner, refreshAccount } from "../state/session.ts";
import { text } from "../text/text.ts";
import { Clients } from "./clients.tsx";
import { Groups } from "./groups.tsx";
import { Keys } from "./keys.tsx";
import { Policies } from "./policies.tsx";
import { RightsList } from "./rights-list.tsx";
import { Users } from "./users.tsx";

export function AccessView() {
  const { access } = text.value;
  useEffect(() => {
    document.title = `${access.title} · deposito`;
  }, [access]);
  return (
    <div class="access">
      {client.value !== undefined && <OwnAccess key={owner.value} client={client.value} />}
      {operator.value !== undefined && <Clients operator={operator.value} isOpen={client.value === undefined} />}
    </div>
  );
}

function OwnAccess({ client: api }: { readonly client: DepositoClient }) {
  const [changes, setChanges] = useState(0);
  const { error } = useQuery(owner.value ?? "", refreshAccount);
  // The lists are of use without the refusals, so only the Activity page reports that they cannot be read.
  const { data: refusals } = useQuery(`${owner.value} ${hasFullAccess.value} ${changes}`, async (signal) =>
    hasFullAccess.value ? lastRefusals((await api.recentFailures({}, { signal })).failures) : undefined,
  );
  if (account.value === undefined) return <ErrorMessage error={error} />;
  const isUser = account.value.user !== undefined;
  const lists = { client: api, changes, onChange: () => setChanges((previous) => previous + 1) };
  return (
    <>
      <Keys {...lists} refusals={refusals} />
      {hasFullAccess.value && <Users {...lists} refusals={refusals} />}
      {hasFullAccess.value && <Groups {...lists} />}
      {isUser && !hasFullAccess.value && <OwnRights />}
      {hasFolderLinks.value && <FolderLinks client={api} changes={changes} />}
      {mayAnywhere("configure") && <PublicFolders client={api} changes={changes} />}
      {hasFullAccess.value && <Policies {...lists} />}
    </>
  );
}

function OwnRights() {
  const { users: strings } = text.value.access;
  return (
    <section>
      <h1 class="section-head">{strings.yours}</h1>
      <p class="dim">{strings.yoursHelp}</p>
      <RightsList rights={ownRights.value ?? []} exceptions={account.value?.exceptions} />
    </section>
  );
}

function FolderLinks(props: { readonly client: DepositoClient; readonly changes: number }) {
  const { folderLinks: strings } = text.value;
  return (
    <section>
      <h1 class="section-head">{strings.title}</h1>
      <p class="dim">{strings.help}</p>
      <LinkList {...props} />
    </section>
  );
}

/** The table of a client's public folders on the Access page, with each folder's URL and anonymous permissions. */
function PublicFolders({ client: api, changes }: { readonly client: DepositoClient; readonly changes: number }) {
  const [editing, setEditing] = useState<string>();
  const { publish: strings, share } = text.value;
  const list = only(publicationList(api), ({ folder }) => may("configure", folder));
  return (
    <section>
      <h1 class="section-head">{strings.all}</h1>
      <PagedList
        label={strings.all}
        read={list}
        version={`${changes} ${publishings.value}`}
        none={<p class="dim">{strings.none}</p>}
        Problem={PublishingProblem}
      >
        {({ entries: folders }) =>
          folders.length > 0 && (
            <ActionTable label={strings.all} titles={[strings.folder, share.address, strings.everyone]}>
              {folders.map((publication) => (
                <tr key={publication.folder}>
                  <th scope="row">
                    <a href={filesLink(publication.folder)}>{escapeUnprintable(publication.folder)}</a>
                  </th>
                  <td data-title={share.address}>
                    <FolderAddress publication={publication} />
                  </td>
                  <td data-title={strings.everyone}>
                    {escapeUnprintable(describePublicParts(publication, { ...strings.reads, list: strings.lists }))}
                  </td>
                  <td class="act">
                    <Button
                      class="quiet"
                      aria-label={`${strings.change}: ${escapeUnprintable(publication.folder)}`}
                      onClick={() => setEditing(publication.folder)}
                    >
                      {strings.change}
                    </Button>
                  </td>
                </tr>
              ))}
            </ActionTable>
          )
        }
      </PagedList>
      {editing !== undefined && <PublishDialog folder={editing} onClose={() => setEditing(undefined)} />}
    </section>
  );
}
