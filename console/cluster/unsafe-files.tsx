/**
 * The Cluster page's tables of files that need attention: files that lack replicas, and files that block a node's
 * drain.
 */

import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { fileLabelKey, remedyKey } from "../../client/display/state-labels.ts";
import type { ClusterStatusJson, UnsafeFileJson } from "../../client/index.ts";
import { TableHead } from "../components/action-table.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { ReplicaMap } from "../components/replica-map.tsx";
import { bytes } from "../format.ts";
import { filesLink } from "../state/route.ts";
import { account, client, operator, owner, session } from "../state/session.ts";
import { text } from "../text/text.ts";

const maxShown = 100;
/**
 * Further rows are shown on request: a node failure affects thousands of files, which would bury the rest of the page.
 */
const initialRows = 10;

/**
 * Lists lost, unreachable, at-risk and under-replicated files. A client sees its own files by name; an operator sees
 * the files of all clients, without names.
 */
export function UnsafeFiles({ status }: { readonly status: ClusterStatusJson }) {
  const { unsafe: strings } = text.value;
  const { files, error } = useFiles(
    (signal) => (status.files.short === 0 ? undefined : unsafeFiles(signal)),
    `${refreshKey(status)} ${client.value === undefined} ${operator.value === undefined}`,
  );
  return <FileTable title={strings.title} files={files} error={error} />;
}

/** A user who is signed in as both client and operator gets the client's own files first, with their names. */
async function* unsafeFiles(signal: AbortSignal): AsyncGenerator<UnsafeFileJson> {
  const clientId = account.value?.clientId ?? owner.value;
  if (client.value !== undefined) yield* client.value.unsafeFiles({ signal });
  // The root key has listed the files of all clients already.
  if (operator.value === undefined || session.value.isRoot === true) return;
  for await (const file of operator.value.unsafeFiles({ signal })) if (file.client !== clientId) yield file;
}

/** For each draining node, lists the files that block the drain, and the remedy. */
export function DrainBlockers({ status }: { readonly status: ClusterStatusJson }) {
  if (operator.value === undefined) return null;
  const drained = status.nodes.filter(({ condition, replicas }) => condition === "draining" && replicas.present > 0);
  return (
    <>
      {drained.map(({ id }) => (
        <NodeDrainBlockers key={id} id={id} status={status} />
      ))}
    </>
  );
}

function NodeDrainBlockers({ id, status }: { readonly id: string; readonly status: ClusterStatusJson }) {
  const { files, error } = useFiles((signal) => operator.value?.drainBlockers(id, { signal }), refreshKey(status));
  return <FileTable title={text.value.unsafe.drainBlocked(id)} files={files} error={error} />;
}

/** Returns a key that changes whenever the file list may have changed. */
function refreshKey({ files, nodes }: ClusterStatusJson): string {
  return JSON.stringify([files, nodes.map(({ id, condition, replicas }) => [id, condition, replicas.present])]);
}

/**
 * Loads the first `maxShown` files from `open`, and reloads them when `key` changes. A reload waits for the previous
 * response, because in a large, busy cluster the key changes faster than a request completes.
 */
function useFiles(open: (signal: AbortSignal) => AsyncIterable<UnsafeFileJson> | undefined, key: string) {
  const [activeKey, setActiveKey] = useState(key);
  const {
    data: files = [],
    error,
    key: loadedKey,
  } = useQuery(activeKey, async (signal) => {
    const found: UnsafeFileJson[] = [];
    for await (const file of open(signal) ?? []) if (found.push(file) === maxShown) break;
    return found;
  });
  useEffect(() => {
    if (loadedKey === activeKey) setActiveKey(key);
  }, [loadedKey, activeKey, key]);
  return { files, error };
}

interface FileTableProps {
  readonly title: string;
  readonly files: readonly UnsafeFileJson[];
  readonly error: unknown;
}

function FileTable({ title, files, error }: FileTableProps) {
  const [isExpanded, setExpanded] = useState(false);
  const { unsafe: strings, file: fileStrings, fileStates } = text.value;
  if (files.length === 0) return <ErrorMessage error={error} />;
  const remedies = [...new Set(files.flatMap((file) => remedyKey(file) ?? []))];
  return (
    <section>
      <h2 class="section-head">{title}</h2>
      {remedies.map((remedy) => (
        <p key={remedy}>{fileStrings.remedies[remedy]}</p>
      ))}
      <table class="nodes" aria-label={title}>
        <TableHead titles={[strings.file, strings.state, strings.size, strings.replicas]} />
        <tbody>
          {files.slice(0, isExpanded ? maxShown : initialRows).map((file) => (
            <tr key={file.blob} class="unsafe-file" data-state={file.state}>
              <th scope="row">
                {file.name === undefined ? (
                  <>
                    <code>{file.client}</code>
                    <small>{file.blob}</small>
                  </>
                ) : (
                  <a href={filesLink(file.name)}>{escapeUnprintable(file.name)}</a>
                )}
                {file.earlier && <small>{strings.earlier}</small>}
              </th>
              <td>{fileStates[fileLabelKey(file)]}</td>
              <td>{bytes(file.size)}</td>
              <td>
                <ReplicaMap record={file} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {!isExpanded && files.length > initialRows && (
        <p class="more">
          <Button onClick={() => setExpanded(true)}>{text.value.files.more}</Button>
        </p>
      )}
      {isExpanded && files.length === maxShown && <p class="dim">{strings.first(maxShown)}</p>}
    </section>
  );
}
