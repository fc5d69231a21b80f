/** The dialog that tells any signed-in person how to open their files in a file manager, through WebDAV. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClientAccount } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { CopyButton } from "../components/copy-button.tsx";
import { CloseAction, Dialog } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Select } from "../components/form-fields.tsx";
import { connectableFolders, fileManagers, webdavAddress } from "../state/access/webdav-addresses.ts";
import { baseUrl } from "../state/base-url.ts";
import { cluster } from "../state/cluster.ts";
import { accessLink } from "../state/route.ts";
import { account, owner, refreshAccount } from "../state/session.ts";
import { text } from "../text/text.ts";

export function ConnectDialog({ onClose }: { readonly onClose: () => void }) {
  const { connect: strings, loading } = text.value;
  // The rights may have changed since the sign-in.
  const { error } = useQuery(owner.value ?? "", refreshAccount);
  return (
    <Dialog title={strings.title} onClose={onClose}>
      <div class="fields connect">
        <ErrorMessage error={error} />
        {account.value === undefined && error === undefined && <p>{loading}</p>}
        {account.value !== undefined && <Instructions account={account.value} onLeave={onClose} />}
        <CloseAction onClose={onClose} />
      </div>
    </Dialog>
  );
}

interface InstructionsProps {
  readonly account: ClientAccount;
  /** Called when the person follows a link to another page. */
  readonly onLeave: () => void;
}

function Instructions({ account: { rights = [], displayName }, onLeave }: InstructionsProps) {
  const { connect: strings } = text.value;
  const [chosen, setChosen] = useState<string>();
  const folders = connectableFolders(rights);
  const folder = folders.find((each) => each === chosen) ?? folders[0];
  if (folder === undefined) return <p>{strings.noFolder}</p>;
  const server = new URL(cluster.value?.consoleUrl ?? baseUrl);
  return (
    <>
      <p>{strings.detail}</p>
      {folders.length > 1 && (
        <Select
          label={strings.folder}
          options={folders.map((each) => [each, each === "" ? strings.buckets : escapeUnprintable(each)])}
          value={folder}
          onChange={({ currentTarget }) => setChosen(currentTarget.value)}
        />
      )}
      <dl>
        {fileManagers.map((program) => {
          const { name, help } = strings.programs[program];
          return program === "explorer" && server.protocol !== "https:" ? (
            <Step key={program} label={name} help={strings.windowsNeedsHttps} />
          ) : (
            <Step key={program} label={name} help={help} value={webdavAddress(program, server, folder)} />
          );
        })}
        {displayName === undefined && <Step label={strings.name} help={strings.password} value={owner.value} />}
      </dl>
      {displayName !== undefined && (
        <p class="caution">
          {strings.needsKey}{" "}
          <a href={accessLink} onClick={onLeave}>
            {strings.createKey}
          </a>
        </p>
      )}
      {server.pathname !== "/" && <p class="caution">{strings.underPath}</p>}
    </>
  );
}

interface StepProps {
  readonly label: string;
  readonly help: string;
  /** What to copy. Without it, `help` says why there is nothing. */
  readonly value?: string | undefined;
}

function Step({ label, help, value }: StepProps) {
  return (
    <div>
      <dt>{label}</dt>
      {value !== undefined && (
        <dd class="connect-value">
          <code>{value}</code> <CopyButton value={value} label={label} />
        </dd>
      )}
      <dd>
        <p class={value === undefined ? "caution" : "dim"}>{help}</p>
      </dd>
    </div>
  );
}
