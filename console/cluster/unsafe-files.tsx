import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClusterStatusJson, UnsafeFileJson } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { ErrorMessage } from "../components/error-message.tsx";
import { ReplicaMap } from "../components/replica-map.tsx";
import { bytes } from "../format.ts";
import { filesLink } from "../state/route.ts";
import { client, operator, owner } from "../state/session.ts";
import { text } from "../text/text.ts";

const maxShown = 100;
/** More only on demand: after a node has died there are thousands, and the rest of the page matters more. */
const initialRows = 10;

/** Files that are lost, out of reach, at risk or short: a client's own by name, for an operator those of all clients. */
export function UnsafeFiles({ status }: { readonly status: ClusterStatusJson }) {
  const { unsafe: strings } = text.value;
  const { files, error } = useFiles(
    (signal) => (status.files.short === 0 ? undefined : unsafeFiles(signal)),
    `${refreshKey(status)} ${client.value === undefined} ${operator.value === undefined}`,
  );
  return <FileTable title={strings.title} files={files} error={error} />;
}

/** Who is signed in as both sees the own ones first, and by name. */
async function* unsafeFiles(signal: AbortSignal): AsyncGenerator<UnsafeFileJson> {
  const clientId = owner.value;
  if (client.value !== undefined) yield* client.value.unsafeFiles({ signal });
  if (operator.value === undefined) return;
  for await (const file of operator.value.unsafeFiles({ signal })) if (file.client !== clientId) yield file;
}

/** The files that keep nodes from being emptied, and what would help. */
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
  const { files, error } = useFiles((signal) => operator.value?.heldFiles(id, { signal }), refreshKey(status));
  return <FileTable title={text.value.unsafe.drainBlocked(id)} files={files} error={error} />;
}

/** Changes whenever the list may have changed. */
function refreshKey({ files, nodes }: ClusterStatusJson): string {
  return JSON.stringify([files, nodes.map(({ id, condition, replicas }) => [id, condition, replicas.present])]);
}

/**
 * The first files of `open`, requested again when `key` changes, but not before there was an answer: in a large cluster it takes longer
 * than the next change of a busy one.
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
  const remedies = [...new Set(files.flatMap(({ remedy }) => remedy ?? []))];
  return (
    <section>
      <h2 class="section-head">{title}</h2>
      {remedies.map((remedy) => (
        <p key={remedy}>{fileStrings.remedies[remedy]}</p>
      ))}
      <table class="nodes" aria-label={title}>
        <thead>
          <tr>
            <th scope="col">{strings.file}</th>
            <th scope="col">{strings.state}</th>
            <th scope="col">{strings.size}</th>
            <th scope="col">{strings.replicas}</th>
          </tr>
        </thead>
        <tbody>
          {files.slice(0, isExpanded ? maxShown : initialRows).map((file) => (
            <tr key={file.blob} data-state={file.state}>
              <th scope="row">
                {file.name === undefined ? (
                  <>
                    <code>{file.client}</code>
                    <small>{file.blob}</small>
                  </>
                ) : (
                  <a href={filesLink(file.name)}>{escapeUnprintable(file.name)}</a>
                )}
              </th>
              <td>{fileStates[file.state]}</td>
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
          <button type="button" class="button" onClick={() => setExpanded(true)}>
            {text.value.files.more}
          </button>
        </p>
      )}
      {isExpanded && files.length === maxShown && <p class="dim">{strings.first(maxShown)}</p>}
    </section>
  );
}
