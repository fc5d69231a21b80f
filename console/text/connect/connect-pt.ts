/** Translates `connect-en.ts`. */

import type { connectEn } from "./connect-en.ts";

export const connectPt: typeof connectEn = {
  title: "Conectar um gerenciador de arquivos",
  detail: "Abra seus arquivos no seu próprio computador, por WebDAV.",
  folder: "Pasta",
  buckets: "Seus buckets",
  programs: {
    finder: { name: "Finder do macOS", help: "Escolha Ir e depois Conectar ao Servidor." },
    explorer: {
      name: "Explorador do Windows",
      help: "Clique com o botão direito em Este Computador e escolha Mapear unidade de rede.",
    },
    gnome: { name: "Arquivos do GNOME", help: "Pressione Ctrl+L e cole o endereço." },
    kde: { name: "Dolphin do KDE", help: "Pressione Ctrl+L e cole o endereço." },
  },
  windowsNeedsHttps:
    "O Windows exige HTTPS, e este endereço usa HTTP simples. Peça a quem administra o servidor que configure o HTTPS.",
  name: "Nome para entrar",
  password: "A senha é a mesma que você usa aqui.",
  needsKey:
    "Você usa login único, por isso não tem senha aqui. Entre com uma chave: o id dela é o nome, e o segredo é a senha. Para salvar arquivos, a chave precisa ter o direito de escrita.",
  createKey: "Criar uma chave em Acesso",
  underPath: "Estes endereços só funcionam se o proxy do servidor também encaminhar /dav/.",
  noFolder:
    "Um gerenciador de arquivos precisa de uma pasta que você possa listar, e você não tem nenhuma. Peça esse direito a um administrador.",
};
