package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.Collections;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/** One list of participants, and the ids that the groups have under that list. Immutable. */
public final class Epoch {
  /** The name of the group that decides the next epoch. No application's group can have it. */
  public static final String CONTROL = ":trust";

  private final long number;
  private final Bytes id;
  private final Roster roster;
  private final SortedSet<String> groups;
  private final Function<String, Bytes> groupIds;

  private Epoch(
      long number, Bytes id, Roster roster, Set<String> groups, Function<String, Bytes> groupIds) {
    this.number = number;
    this.id = id;
    this.roster = roster;
    this.groups = Collections.unmodifiableSortedSet(new TreeSet<>(groups));
    this.groupIds = groupIds;
  }

  /** Returns epoch 0, whose group ids the host derives from the groups' names. */
  public static Epoch first(Roster roster, Function<String, Bytes> groupIds) {
    return new Epoch(0, groupIds.apply(CONTROL), roster, Set.of(), groupIds);
  }

  /** Returns a later epoch, on the word of the caller. */
  public static Epoch of(long number, Bytes id, Roster roster, Set<String> groups) {
    if (number <= 0) {
      throw new IllegalArgumentException("a later epoch has a number from 1, not " + number);
    }
    return new Epoch(number, id, roster, groups, name -> derive(id, "group", Bytes.utf8(name)));
  }

  Epoch after(Change change) {
    return of(
        change.epoch(), derive(id, "epoch", change.toBytes()), change.roster(), change.groups());
  }

  /** Returns a digest that is valid only for this id and purpose. */
  static Bytes derive(Bytes id, String purpose, Bytes content) {
    return Digests.of(
        new BinaryWriter(128).text("mesh-pbft " + purpose).bytes(id).bytes(content).done());
  }

  public long number() {
    return number;
  }

  /** Returns a digest of epoch 0 and of all changes up to this epoch. */
  public Bytes id() {
    return id;
  }

  public Roster roster() {
    return roster;
  }

  /** Returns the groups that begin this epoch with their final state of the epoch before. */
  public SortedSet<String> groups() {
    return groups;
  }

  public ReplicaSet replicaSet(String group) {
    return new ReplicaSet(groupId(group), roster.replicas());
  }

  Bytes groupId(String group) {
    return groupIds.apply(group);
  }
}
