/** Portuguese UI strings for publishing folders. Part of `access-pt.ts`. */

import { bytes, count } from "../format.ts";
import type { PublishingText } from "./publish-en.ts";

export const publishingPt: PublishingText = {
  willExpose: (files, size) =>
    files === 0
      ? "Esta pasta está vazia. Qualquer pessoa poderá ler os arquivos que você adicionar a ela, sem fazer login."
      : `Qualquer pessoa poderá ler ${files === 1 ? "1 arquivo" : `${count(files)} arquivos`} (${bytes(size)}) sem fazer login, e todos os arquivos que você adicionar depois.`,
  filesAt: "Quem souber o nome de um arquivo público pode lê-lo em:",
  fileName: "nome do arquivo",
  noFrontPage: "A pasta em si não tem link. Para ter um, permita listar os arquivos ou defina uma página de índice.",
  noIndexPage: (page) => `A página de índice ${page} não existe nesta pasta, ou não é pública.`,
  listHelp: "O link da pasta abre então uma página que lista seus arquivos e subpastas.",
  s3Address: "Endereço público do S3",
  s3AddressHelp:
    "O servidor está atrás de um proxy e não sabe por qual endereço as pessoas chegam à sua porta S3. Este navegador guarda o que você digitar. Para definir o endereço para todos, inicie o servidor com MINIO_SERVER_URL.",
  s3AddressInvalid: "Digite um endereço como https://s3.example.org.",
  awaitsS3Address: "Esta pasta é pública. Digite o endereço público do S3 para ver o link.",
};
