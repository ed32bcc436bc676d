const TEAM_TOKEN = /^mesh_([A-Za-z0-9]+)_[0-9a-fA-F]{64}$/;
const RANDOM_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/i;

/** Returns the beginning of the names of a token's team, like "billing."; empty without a team. */
export function teamPrefixOf(token = ""): string {
  const team = TEAM_TOKEN.exec(token)?.[1];
  return team ? `${team}.` : "";
}

/** Returns the id that the mesh gives to a new task: the team stands before a UUID. A stored task keeps its id. */
export function idWithTeam(prefix: string, id: string): string {
  return RANDOM_ID.test(id) ? prefix + id : id;
}
