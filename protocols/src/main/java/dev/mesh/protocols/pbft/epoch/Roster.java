package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The participants of an epoch, ordered by name. */
public record Roster(List<Entry> entries) {
  /**
   * One participant with its public key.
   *
   * @param address a replica's host and port; empty for a client
   */
  public record Entry(PeerId name, Optional<String> address, Bytes key) {}

  public Roster {
    entries = entries.stream().sorted(Comparator.comparing(Entry::name)).toList();
    ReplicaSet.checkSize((int) entries.stream().filter(it -> it.address().isPresent()).count());
    Set<PeerId> names = new LinkedHashSet<>();
    Set<Bytes> keys = new LinkedHashSet<>();
    for (Entry it : entries) {
      if (!names.add(it.name()) || !keys.add(it.key())) {
        throw new IllegalArgumentException(
            "the name or the key of '%s' appears twice; give each participant its own"
                .formatted(it.name()));
      }
    }
  }

  public List<PeerId> names() {
    return entries.stream().map(Entry::name).toList();
  }

  public List<PeerId> replicas() {
    return entries.stream().filter(it -> it.address().isPresent()).map(Entry::name).toList();
  }

  public Optional<Bytes> keyOf(PeerId name) {
    return entries.stream().filter(it -> it.name().equals(name)).map(Entry::key).findAny();
  }

  /** Returns 2f + 1. */
  public int quorum() {
    return new ReplicaSet(Bytes.EMPTY, replicas()).quorum();
  }

  boolean has(PeerId name, Bytes key) {
    return keyOf(name).filter(key::equals).isPresent();
  }

  boolean hasReplica(PeerId name, Bytes key) {
    return has(name, key) && replicas().contains(name);
  }

  public void writeTo(BinaryWriter out) {
    out.list(
        entries, (it, to) -> to.text(it.name().value()).optionalText(it.address()).bytes(it.key()));
  }

  public static Roster readFrom(BinaryReader in) {
    try {
      return new Roster(
          in.list(it -> new Entry(new PeerId(it.text()), it.optionalText(), it.bytes().compact())));
    } catch (IllegalArgumentException e) {
      throw new MalformedException(String.valueOf(e.getMessage()));
    }
  }
}
