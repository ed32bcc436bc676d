package dev.mesh.protocols.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.leaders.LeaderPolicy;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads and writes the binary form of a {@link Directory}: the format version (1 byte), the fields
 * in order, and for peers and groups a count followed by the entries in the order of their keys.
 * The feature levels, the replicas of a ledger, the discards, the policy for leaders and the seal
 * come last, and are left out from the end while they have their usual values.
 */
final class DirectoryCodec {
  private static final int FORMAT = 1;
  private static final int ACTIVE = 1;
  private static final int LEAVING = 2;
  private static final int DRAINING = 3;
  private static final int BYTES_PER_ENTRY = 128;

  private DirectoryCodec() {}

  static Bytes write(Directory directory) {
    int entries = 1 + directory.peers().size() + directory.groups().size();
    BinaryWriter out = new BinaryWriter(BYTES_PER_ENTRY * entries).u8(FORMAT);
    out.i64(directory.version()).i32(directory.slicedGroups());
    out.i32(directory.peers().size());
    directory.peers().forEach((id, peer) -> write(id, peer, out));
    out.i32(directory.groups().size());
    directory.groups().forEach((id, group) -> write(id, group, out));
    boolean hasSeal = !directory.seal().equals(MeshSeal.NONE);
    boolean hasPolicy = hasSeal || !directory.leaders().equals(LeaderPolicy.NONE);
    boolean hasDiscards = hasPolicy || !directory.discards().isEmpty();
    boolean hasReplicas = hasDiscards || directory.ledgerReplicas() != ReplicaPlacement.FULL;
    if (hasReplicas || !directory.levels().equals(FeatureLevels.BASE)) {
      directory.levels().writeTo(out);
    }
    if (hasReplicas) {
      out.u8(directory.ledgerReplicas());
    }
    if (hasDiscards) {
      out.i32(directory.discards().size());
      directory.discards().forEach(it -> it.writeTo(out));
    }
    if (hasPolicy) {
      directory.leaders().writeTo(out);
    }
    if (hasSeal) {
      directory.seal().writeTo(out);
    }
    return out.done();
  }

  private static void write(PeerId id, PeerEntry peer, BinaryWriter out) {
    out.text(id.value()).text(peer.address()).text(peer.zone());
    out.u8(
        switch (peer.state()) {
          case ACTIVE -> ACTIVE;
          case DRAINING -> DRAINING;
          case LEAVING -> LEAVING;
        });
    out.i64(peer.stamp());
  }

  private static void write(GroupId id, GroupEntry group, BinaryWriter out) {
    out.i32(id.value()).text(group.name());
    group.members().writeTo(out);
    out.i64(group.membersIndex());
  }

  static Directory read(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int format = in.u8();
    if (format != FORMAT) {
      throw new MalformedException(
          "the directory has format %s, and this build reads only format %s; run the build that the other peers run"
              .formatted(format, FORMAT));
    }
    try {
      Directory directory =
          new Directory(
              in.i64(),
              in.i32(),
              peers(in),
              groups(in),
              levels(in),
              ledgerReplicas(in),
              discards(in),
              in.hasMore() ? LeaderPolicy.readFrom(in) : LeaderPolicy.NONE,
              in.hasMore() ? MeshSeal.readFrom(in) : MeshSeal.NONE);
      in.end();
      return directory;
    } catch (IllegalArgumentException e) {
      throw new MalformedException("the directory has an invalid value: " + e.getMessage());
    }
  }

  private static SortedMap<PeerId, PeerEntry> peers(BinaryReader in) {
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      peers.put(
          new PeerId(in.text()), new PeerEntry(in.text(), in.text(), state(in.u8()), in.i64()));
    }
    return peers;
  }

  private static PeerStatus state(int code) {
    return switch (code) {
      case ACTIVE -> PeerStatus.ACTIVE;
      case DRAINING -> PeerStatus.DRAINING;
      case LEAVING -> PeerStatus.LEAVING;
      default -> throw new MalformedException("the directory has the unknown peer status " + code);
    };
  }

  private static SortedMap<GroupId, GroupEntry> groups(BinaryReader in) {
    SortedMap<GroupId, GroupEntry> groups = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      GroupId id = new GroupId(in.i32());
      String name = in.text();
      Membership members = Membership.readFrom(in);
      groups.put(id, new GroupEntry(name, members, in.i64()));
    }
    return groups;
  }

  private static int ledgerReplicas(BinaryReader in) {
    int replicas = in.hasMore() ? in.u8() : ReplicaPlacement.FULL;
    if (!LedgerChoice.REPLICAS.contains(replicas)) {
      throw new MalformedException("the directory has ledgers of %s replicas".formatted(replicas));
    }
    return replicas;
  }

  private static List<Discard> discards(BinaryReader in) {
    List<Discard> discards = new ArrayList<>();
    for (int left = in.hasMore() ? in.count() : 0; left > 0; left--) {
      discards.add(Discard.readFrom(in));
    }
    return discards;
  }

  private static FeatureLevels levels(BinaryReader in) {
    return in.hasMore() ? FeatureLevels.readFrom(in) : FeatureLevels.BASE;
  }
}
