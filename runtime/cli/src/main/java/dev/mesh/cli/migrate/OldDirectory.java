package dev.mesh.cli.migrate;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The peers and groups of a mesh of format 2.
 *
 * @param slicedGroups groups 1 to this number keep the journal and the shared memory; each later
 *     group keeps a state machine of an application
 * @param ledgers the number of persistent actors that keep the tasks
 */
record OldDirectory(
    long version,
    int slicedGroups,
    int ledgers,
    List<PeerId> peers,
    SortedMap<GroupId, Group> groups) {

  /** The key of the directory in the state of group 0. */
  static final byte[] KEY = {1};

  private static final int CREATE_GROUP = 6;
  private static final int MAX_NAME = 100;

  /**
   * A Raft group.
   *
   * @param name empty unless an application created the group
   * @param members the latest recorded members; the group's log may have later ones
   */
  record Group(String name, Membership members) {}

  static OldDirectory read(Bytes stored) {
    BinaryReader in = new BinaryReader(stored);
    in.u8(); // format
    long version = in.i64();
    int slicedGroups = in.i32();
    int ledgers = in.i32();
    List<PeerId> peers = in.list(OldDirectory::readPeer);
    SortedMap<GroupId, Group> groups = new TreeMap<>();
    for (int left = in.count(); left > 0; left--) {
      groups.put(new GroupId(in.i32()), new Group(in.text(), OldLog.readMembers(in.bytes())));
      in.i64(); // the log index of the members
    }
    in.end();
    return new OldDirectory(version, slicedGroups, ledgers, peers, groups);
  }

  private static PeerId readPeer(BinaryReader in) {
    PeerId peer = new PeerId(in.text());
    in.text(); // address
    in.text(); // zone
    in.u8(); // whether the peer is leaving
    return peer;
  }

  /**
   * Returns the directory after a command of group 0. Only the creation of a group matters to a
   * migration. All peers count as the members of a new group, because any peer may hold a replica.
   */
  OldDirectory after(Bytes command) {
    BinaryReader in = new BinaryReader(command);
    in.u8(); // format
    if (in.u8() != CREATE_GROUP) {
      return this;
    }
    String name = in.text();
    if (!Names.isValid(name, MAX_NAME, "._/-")
        || groups.values().stream().anyMatch(group -> group.name().equals(name))) {
      return this;
    }
    SortedMap<GroupId, Group> more = new TreeMap<>(groups);
    List<PeerId> members = peers.stream().limit(Membership.MAX_MEMBERS).toList();
    more.put(new GroupId(groups.lastKey().value() + 1), new Group(name, Membership.of(members)));
    return new OldDirectory(version, slicedGroups, ledgers, peers, more);
  }
}
