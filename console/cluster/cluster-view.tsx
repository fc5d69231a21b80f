/**
 * The console's Cluster page: a summary and the problems, then totals, nodes, under-replicated files, traffic and events.
 */

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { shownFileCount } from "../../client/display/file-count.ts";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { BackupSummary } from "../backup/backup-status.tsx";
import { Mirrors } from "../backup/mirrors.tsx";
import { count } from "../format.ts";
import { cluster, connection, isSingleServer } from "../state/cluster.ts";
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
      <BackupSummary />
      <Totals status={status} />
      <Nodes status={status} />
      <Remotes status={status} />
      <Mirrors status={status} />
      {operator.value !== undefined && <Notifications operator={operator.value} />}
      <Webhooks status={status} />
      <UnsafeFiles status={status} />
      <DrainBlockers status={status} />
      {operator.value !== undefined && <Encryption operator={operator.value} />}
      {!isSingleServer.value && <WhatIf status={status} />}
      <div class="side-by-side">
        <Traffic />
        {!isSingleServer.value && <Events />}
      </div>
    </div>
  );
}

/** The cluster totals. The problems above them report files that lack replicas. */
function Totals({ status }: { readonly status: ClusterStatusJson }) {
  const { replicas, nodes, formerVersions: versions = { count: 0, bytes: 0 } } = status;
  const { unfinishedUploads: uploads = { count: 0, bytes: 0 } } = status;
  const { totals: strings } = text.value;
  const hasVersions = versions.count > 0;
  return (
    <section aria-label={strings.label}>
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
        {!isSingleServer.value && (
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
      </dl>
    </section>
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
