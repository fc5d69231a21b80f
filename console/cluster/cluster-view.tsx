/**
 * The console's Cluster page: a summary and the problems, then space and the backup, then the nodes and the rest.
 */

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { shownFileCount } from "../../client/display/file-count.ts";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { BackupSummary } from "../backup/backup-status.tsx";
import { CheckBackup } from "../backup/check-backup.tsx";
import { Mirrors } from "../backup/mirrors.tsx";
import { backupName } from "../backup/set-up-backup.tsx";
import { count } from "../format.ts";
import { cluster, connection, isOneServer } from "../state/cluster.ts";
import { locale } from "../state/preferences.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { Encryption } from "./encryption.tsx";
import { Events } from "./events.tsx";
import { healthOf } from "./health.ts";
import { Nodes } from "./nodes.tsx";
import { Notifications } from "./notifications.tsx";
import { Problems } from "./problems.tsx";
import { Remotes } from "./remotes.tsx";
import { Traffic } from "./traffic.tsx";
import { DrainBlockers, UnsafeFiles } from "./unsafe-files.tsx";
import { Webhooks } from "./webhooks.tsx";
import { WhatIf } from "./what-if.tsx";

export function ClusterView() {
  const status = cluster.value;
  const { noResponse, refused } = text.value.connection;
  const connectionTitle = { connecting: undefined, live: undefined, lost: noResponse, refused }[connection.value];
  // The tab title is often the only visible part of the page, so it must not show a stale status.
  const title = connectionTitle ?? (status === undefined ? undefined : healthOf(status, text.value).headline);
  useEffect(() => {
    document.title = title === undefined ? "deposito" : `${title} · deposito`;
  }, [title]);
  if (status === undefined) return connection.value === "connecting" && <p class="loading">{text.value.loading}</p>;
  const { severity = "", headline, details } = healthOf(status, text.value);
  return (
    <div class="cluster">
      <section class={`health ${severity}`}>
        <h1>{headline}</h1>
        <p>
          {details.map((detail) => (
            <span key={detail}>{detail}</span>
          ))}
        </p>
      </section>
      <Problems status={status} />
      <Totals status={status} />
      <Backup status={status} />
      <Nodes status={status} />
      <Remotes status={status} />
      <Mirrors status={status} />
      {operator.value !== undefined && <Notifications operator={operator.value} />}
      <Webhooks status={status} />
      <UnsafeFiles status={status} />
      <DrainBlockers status={status} />
      {operator.value !== undefined && <Encryption operator={operator.value} />}
      {hasSeveralHolders(status) && <WhatIf status={status} />}
      <div class="side-by-side">
        <Traffic />
        {!isOneServer.value && <Events />}
      </div>
    </div>
  );
}

/** The copy on the backup is not one of a file's replicas. */
function hasSeveralHolders({ nodes, remotes = [] }: ClusterStatusJson): boolean {
  return nodes.length > 1 || remotes.some(({ backup }) => !backup);
}

function Backup({ status }: { readonly status: ClusterStatusJson }) {
  if (status.backup === undefined) return null;
  const [api, name] = [operator.value, backupName.value];
  return (
    <>
      <div class="section-head">
        <h2>{text.value.backupStatus.title}</h2>
      </div>
      <BackupSummary />
      {api !== undefined && name !== undefined && <CheckBackup api={api} name={name} />}
    </>
  );
}

/** The cluster totals. The problems above them report files that lack replicas. */
function Totals({ status }: { readonly status: ClusterStatusJson }) {
  const { replicas, nodes, formerVersions: versions = { count: 0, bytes: 0 } } = status;
  const { unfinishedUploads: uploads = { count: 0, bytes: 0 } } = status;
  const { totals: strings } = text.value;
  const hasVersions = versions.count > 0;
  return (
    <section aria-labelledby="space-title">
      <div class="section-head">
        <h2 id="space-title">{strings.space}</h2>
      </div>
      <dl class="totals">
        <Total name={strings.files} value={count(shownFileCount(status))} />
        {hasVersions && (
          <Total
            name={strings.versions}
            value={count(versions.count)}
            note={`(${statusSizeText(versions.bytes, status, locale.value)})`}
          />
        )}
        {uploads.count > 0 && (
          <Total
            name={strings.uploads}
            value={count(uploads.count)}
            note={`(${statusSizeText(uploads.bytes, status, locale.value)})`}
          />
        )}
        {hasSeveralHolders(status) && (
          <Total
            name={hasVersions ? strings.replicasWithVersions : strings.replicas}
            value={count(replicas.present)}
            note={replicas.present === replicas.wanted ? undefined : strings.ofWanted(replicas.wanted)}
          >
            {replicas.missing > 0 && (
              <progress max={replicas.wanted} value={replicas.present} aria-label={strings.replicas} />
            )}
          </Total>
        )}
        <Total name={strings.stored} value={usedText(nodes, status, locale.value)} />
        {isOneServer.value && <FreeSpace status={status} />}
      </dl>
    </section>
  );
}

/** A sum would promise too much: disks may share a file system, and a file may need room on several. */
function FreeSpace({ status }: { readonly status: ClusterStatusJson }) {
  const { totals: strings, nodes } = text.value;
  const disks = status.nodes.filter(({ state, freeBytes }) => state === "up" && freeBytes !== null);
  if (disks.length === 0) return null;
  const freeBytes = Math.min(...disks.map((disk) => disk.freeBytes ?? 0));
  const isFull = disks.some(({ takesBytes }) => takesBytes === false);
  return (
    <Total
      name={status.nodes.length === 1 ? strings.free : strings.leastFree}
      value={statusSizeText(freeBytes, status, locale.value)}
      note={isFull ? `(${nodes.full})` : undefined}
    />
  );
}

interface TotalProps {
  readonly name: string;
  readonly value: string;
  readonly note?: ComponentChildren;
  readonly children?: ComponentChildren;
}

function Total({ name, value, note, children }: TotalProps) {
  return (
    <div class="total">
      <dt>{name}</dt>
      <dd>
        {value} {note !== undefined && <small>{note}</small>}
        {children}
      </dd>
    </div>
  );
}
