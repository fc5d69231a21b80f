/** What the console and the command line say about plain files, and about the job that encrypts them. */

import { counted } from "./counted.ts";

const en = {
  none: "no file or version is plain where encryption is on",
  some: (files: number, versions: number, size: string) =>
    `still plain: ${counted(files, "file", "files")} and ${counted(versions, "older version", "older versions")}, ${size}`,
  confirmStart: "Encrypt the existing files?",
  backUpAfterStop:
    "the files that the job has encrypted so far need a new metadata backup: deposito backup DIR --out FILE",
  failed: (count: number) => `${count} could not be encrypted:`,
};

const pt: typeof en = {
  none: "nenhum arquivo ou versão está sem criptografia onde ela está ativada",
  some: (files, versions, size) =>
    `ainda sem criptografia: ${counted(files, "arquivo", "arquivos")} e ${counted(versions, "versão anterior", "versões anteriores")}, ${size}`,
  confirmStart: "Criptografar os arquivos existentes?",
  backUpAfterStop:
    "os arquivos que a tarefa já criptografou precisam de um novo backup dos metadados: deposito backup DIR --out ARQUIVO",
  failed: (count) => `não foi possível criptografar ${count}:`,
};

export const plainFilesTexts = { en, pt };
