/** The Portuguese texts about administrators. */

import type { administratorsEn } from "./administrators-en.ts";

export const administratorsPt: typeof administratorsEn = {
  role: "Administrador",
  promote: "Tornar administrador",
  promoteTitle: (name) => `Tornar ${name} administrador?`,
  promoteDetail: (isOperator) =>
    `Um administrador pode ler e excluir todos os arquivos, e gerencia usuários, chaves e regras${isOperator ? ", o cluster e todos os outros clientes" : ""}. Suas chaves também alcançam todos os arquivos, a menos que tenham limites próprios.`,
  demote: "Tornar usuário comum",
  demoteTitle: (name) => `Tornar ${name} um usuário comum?`,
  demoteDetail:
    "A partir de agora, só valem seus próprios direitos e políticas. Os usuários e segredos de cliente que a pessoa criou ficam, assim como as chaves sem criador registrado, então confira as duas listas.",
  disableTitle: (name) => `Desativar ${name}?`,
  disableDetail: "As sessões da pessoa terminam, e suas chaves param até que você a ative de novo.",
  keysStay: "Estas chaves que a pessoa criou continuam valendo, a menos que você as remova:",
  removeKeys: "Remover estas chaves definitivamente",
  madeBy: (name) => `Criada por ${name}`,
};
