/** The texts of `deposito group`, in both languages. */

export const englishGroups = {
  none: "There are no groups. To add one: deposito group add NAME --member USER --policy POLICY",
  listHint: "deposito group ls shows the groups, and deposito user ls the users",
  changeHint: "deposito group set changes a group's members and policies",
  forbiddenHint: "managing groups needs root, an administrator, or a key made with --admin",
  nothingToChangeHint: "add --member, --remove-member, --policy, --remove-policy, --disable or --enable",
};

export const portugueseGroups: typeof englishGroups = {
  none: "Não há grupos. Para adicionar um: deposito group add NOME --member USUÁRIO --policy POLÍTICA",
  listHint: "deposito group ls mostra os grupos, e deposito user ls os usuários",
  changeHint: "deposito group set altera os membros e as políticas de um grupo",
  forbiddenHint: "gerenciar grupos exige o root, um administrador ou uma chave criada com --admin",
  nothingToChangeHint: "acrescente --member, --remove-member, --policy, --remove-policy, --disable ou --enable",
};
