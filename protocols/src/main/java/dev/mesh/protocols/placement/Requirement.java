package dev.mesh.protocols.placement;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The requirements that a peer must meet to run a task.
 *
 * @param kind the kind of the task, for which the peer must have a handler
 * @param capabilities the capabilities that the task asks for, in the text format of {@link
 *     WantedCapability}
 * @param way the rule that chooses among the eligible peers
 * @param avoided the ids of peers that must not run the task
 */
public record Requirement(
    String kind, SortedSet<String> capabilities, Way way, List<String> avoided) {
  /**
   * The prefix that marks the id of an avoided peer in the binary form. No capability begins with
   * this prefix.
   */
  private static final String NOT = "!";

  private static final Way[] WAYS = Way.values();

  /** The rules for choosing a peer. The order is part of the binary form. */
  public enum Way {
    /** The highest score wins: {@link Auction}. */
    AUCTION,
    /** The owner of the task's id on the ring: {@link HashPlacement}. */
    HASH,
    /** The best capability match: {@link CapabilityPlacement}. */
    CAPABILITY
  }

  public Requirement {
    capabilities = Collections.unmodifiableSortedSet(new TreeSet<>(capabilities));
  }

  public Requirement(String kind, Set<String> capabilities, Way way) {
    this(kind, new TreeSet<>(capabilities), way, List.of());
  }

  /** Returns the requirement with more peers that must not run the task. */
  public Requirement avoiding(List<String> more) {
    return new Requirement(
        kind, capabilities, way, Stream.concat(avoided.stream(), more.stream()).toList());
  }

  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(64).text(kind).constant(way);
    capabilities.forEach(out::text);
    avoided.forEach(peer -> out.text(NOT + peer));
    return out.done();
  }

  /** Reads only the kind from the binary form. */
  public static String kindOf(Bytes bytes) {
    return new BinaryReader(bytes).text();
  }

  /** Reads only the way from the binary form. */
  public static Way wayOf(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    in.bytes();
    return in.constant(WAYS);
  }

  public static Requirement fromBytes(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    String kind = in.text();
    Way way = in.constant(Way.values());
    SortedSet<String> capabilities = new TreeSet<>();
    List<String> avoided = new ArrayList<>();
    while (in.hasMore()) {
      String name = in.text();
      if (name.startsWith(NOT)) {
        avoided.add(name.substring(NOT.length()));
      } else {
        capabilities.add(name);
      }
    }
    return new Requirement(kind, capabilities, way, avoided);
  }
}
