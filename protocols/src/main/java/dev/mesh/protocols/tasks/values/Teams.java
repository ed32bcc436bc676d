package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The teams that a ledger knows. A task takes the space of its kind's team. All are in the heap.
 */
public final class Teams {
  /** The owner of all kinds outside the teams. It competes for space like one more team. */
  public static final String NONE = "";

  private final BufferedRows rows;
  private final Map<String, Team> byName = new TreeMap<>();

  public Teams(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(
        Table.TEAMS.key(),
        (key, row) -> {
          Team team = Team.readFrom(new BinaryReader(row));
          byName.put(team.name(), team);
        });
  }

  public boolean isEmpty() {
    return byName.isEmpty();
  }

  /** Returns the teams in alphabetical order. */
  public List<Team> all() {
    return List.copyOf(byName.values());
  }

  /** Returns the team of a kind, or {@link #NONE}. */
  public String ownerOf(String kind) {
    int dot = isEmpty() ? -1 : kind.indexOf('.');
    Team team = dot < 0 ? null : byName.get(kind.substring(0, dot));
    return team == null ? NONE : team.name();
  }

  /** Returns one ledger's part of a quota of space; {@link Long#MAX_VALUE} without a quota. */
  public long spaceOf(String owner, int ledgers) {
    Team team = byName.get(owner);
    return team == null || team.spaceBytes() == 0 ? Long.MAX_VALUE : team.spaceBytes() / ledgers;
  }

  /** Adds or changes a team. Returns false if there is no room for one more. */
  public boolean set(Team change) {
    String name = change.name();
    if (byName.size() >= Team.MAX && !byName.containsKey(name)) {
      return false;
    }
    Team team = byName.getOrDefault(name, new Team(name, 0, 0)).changedBy(change);
    BinaryWriter out = new BinaryWriter(64);
    team.writeTo(out);
    byName.put(name, team);
    rows.put(Table.TEAMS.key().endingIn(name), out.done());
    return true;
  }

  /** Takes the teams of another ledger over, for a restore. */
  public void copy(Teams source) {
    source.all().forEach(it -> set(it.mergedWith(byName.getOrDefault(it.name(), it))));
  }
}
