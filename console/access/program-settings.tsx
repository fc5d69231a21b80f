/** The ready-made settings of a new access key, for the S3 program that the user picks. */

import { useState } from "preact/hooks";
import type { CreatedKey } from "../../client/index.ts";
import { type Program, programSettings, programs } from "../state/access/program-settings.ts";
import { cluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";
import { ShellCommands } from "./shell-commands.tsx";

export function ProgramSettings({ created }: { readonly created: CreatedKey }) {
  const { programs: strings } = text.value.access;
  const [program, setProgram] = useState<Program>("aws");
  const endpoint = cluster.value?.s3;
  if (endpoint === undefined) return null;
  if (endpoint === null) return <p class="dim">{strings.noS3}</p>;
  return (
    <div class="fields">
      <fieldset class="programs">
        <legend>{strings.title}</legend>
        {programs.map((each) => (
          <label key={each} class="choice">
            <input type="radio" name="program" checked={each === program} onChange={() => setProgram(each)} />
            <span>{each}</span>
          </label>
        ))}
      </fieldset>
      <ShellCommands commands={programSettings(program, created, endpoint)} label={strings.commandsFor(program)} />
      <p class="dim">{strings.help}</p>
    </div>
  );
}
