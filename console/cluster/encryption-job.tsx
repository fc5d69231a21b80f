/** The job that encrypts existing files: what is still plain, its progress and failures, and starting and stopping it. */

import { useRef, useState } from "preact/hooks";
import type { OperatorClient, PlainFilesJson } from "../../client/index.ts";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { usePolled } from "../components/use-polled.ts";
import { bytes, percent } from "../format.ts";
import { text } from "../text/text.ts";

export function EncryptionJob({ operator }: { readonly operator: OperatorClient }) {
  const { encryption: strings } = text.value;
  const [isAsking, setAsking] = useState(false);
  const [hasRun, setHasRun] = useState(false);
  const stopping = useAction();
  const {
    data: plain,
    error,
    isLoading,
    reload,
  } = usePolled(
    (signal) => operator.plainFiles({ signal }),
    ({ encrypting }) => encrypting,
  );
  const left = plain === undefined ? 0 : plain.files + plain.versions;
  // The job stores no total, so the progress is measured against the highest count that this section has seen.
  const most = useRef(1);
  most.current = Math.max(most.current, left);
  const done = (most.current - left) / most.current;
  const setRunning = async (isRunning: boolean) => {
    await operator.encryptPlainFiles(isRunning);
    setHasRun(true);
    reload();
  };
  // An idle job's count is not polled, and may be hours old.
  const ask = () => {
    reload();
    setAsking(true);
  };
  const summary =
    plain && (left === 0 ? strings.plain.none : strings.plain.some(plain.files, plain.versions, bytes(plain.bytes)));
  // After a start, the previous result says that the job is idle until the files are counted again.
  const isIdle = plain?.encrypting === false && !isLoading;
  return (
    <>
      <h3>{strings.existing}</h3>
      <p class="dim">{strings.existingHelp}</p>
      <ErrorMessage error={stopping.error ?? error} />
      <p role="status">{summary ?? strings.counting}</p>
      {plain !== undefined && left > 0 && <Failures plain={plain} />}
      {plain?.encrypting && (
        <>
          <p>{strings.running}</p>
          <progress value={done} aria-label={strings.progress} />
          <p class="dim">{`${strings.progress}: ${percent(done)}`}</p>
          <Button disabled={stopping.isBusy} onClick={() => void stopping.run(() => setRunning(false))}>
            {strings.stop}
          </Button>
        </>
      )}
      {isIdle && hasRun && <p>{strings.plain.backUpAfterStop}</p>}
      {isIdle && left > 0 && <Button onClick={ask}>{strings.start}</Button>}
      {isAsking && (
        <Confirm
          title={strings.plain.confirmStart}
          detail={strings.startDetail}
          action={strings.start}
          isDestructive
          isReady={!isLoading}
          onClose={() => setAsking(false)}
          onConfirm={() => setRunning(true)}
        >
          <p>{isLoading ? strings.counting : summary}</p>
        </Confirm>
      )}
    </>
  );
}

function Failures({ plain: { failed, failures } }: { readonly plain: PlainFilesJson }) {
  if (failed === 0) return null;
  return (
    <div class="problem">
      <p>{text.value.encryption.plain.failed(failed)}</p>
      <ul>
        {failures.map(({ blob, reason }) => (
          <li key={blob}>
            blob <code>{blob}</code>: {reason}
          </li>
        ))}
      </ul>
    </div>
  );
}
