package dev.mesh.persistence.machine.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.leaders.LeaderPolicy;
import dev.mesh.protocols.leaders.Weakness;
import dev.mesh.protocols.raft.NumberedCommands;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A change of the directory, answered by group 0 with a {@link DirectoryAnswer}. Any command may be
 * committed more than once: a repetition changes nothing and is reported as successful. A late copy
 * of an operator's command could undo a later command, so {@link #toProposal} numbers those.
 *
 * <p>Encoded as format version (1 byte), kind (1 byte) and the fields in order.
 */
public sealed interface DirectoryCommand {
  /** The format version. */
  int FORMAT = 1;

  /** Writes kind and fields. */
  void writeTo(BinaryWriter out);

  default Bytes encode() {
    BinaryWriter out = new BinaryWriter(256).u8(FORMAT);
    writeTo(out);
    return out.done();
  }

  /** Returns the bytes to propose. Call this once for each command, and not for each attempt. */
  default Bytes toProposal() {
    if (this instanceof Drain
        || this instanceof HoldLevel
        || this instanceof Leave
        || this instanceof PinLeader
        || this instanceof PreferZone
        || this instanceof SealMesh) {
      NumberedCommands.Sender sender = new NumberedCommands.Sender(UUID.randomUUID().toString());
      return sender.wrap(sender.begin(), encode());
    }
    return encode();
  }

  /**
   * Founds the mesh. Refused if the mesh was already founded with a different number of sliced
   * groups (the groups among which the data is divided). That number can never change.
   *
   * @param directory the first directory: version 0, with group 0, all sliced groups, and the group
   *     of the task ledger
   */
  record FoundMesh(Directory directory) implements DirectoryCommand {
    static final int KIND = 1;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).bytes(directory.toBytes());
    }
  }

  /**
   * Adds a peer to the registry, or updates the address and zone of a registered peer. Registering
   * again does not cancel a {@link Leave}. If a new peer has the name and address of a registered
   * peer, the registered peer must have lost its disk, and the new peer replaces it.
   *
   * @param address {@code host:port} of the peer's remoting, at most 255 characters
   * @param zone at most 255 characters
   */
  record Register(PeerId peer, String address, String zone) implements DirectoryCommand {
    static final int KIND = 2;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value()).text(address).text(zone);
    }
  }

  /**
   * Marks a peer as leaving, so that its replicas move to other peers. Refused if all other peers
   * are leaving already.
   */
  record Leave(PeerId peer) implements DirectoryCommand {
    static final int KIND = 3;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value());
    }
  }

  /**
   * Stops or resumes sending new tasks to a peer. A drained peer keeps its replicas. A peer that is
   * leaving gets no tasks in any case.
   */
  record Drain(PeerId peer, boolean drained) implements DirectoryCommand {
    static final int KIND = 9;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value()).u8(drained ? 1 : 0);
    }
  }

  /** Removes a peer from the registry. Refused while the peer is a member of a group. */
  record Remove(PeerId peer) implements DirectoryCommand {
    static final int KIND = 4;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value());
    }
  }

  /**
   * Removes lost peers from the registry and from all groups. They must never come back. A group
   * that loses all its members starts again with an empty state.
   */
  record Forget(List<PeerId> peers) implements DirectoryCommand {
    static final int KIND = 8;

    public Forget {
      peers = List.copyOf(peers);
    }

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).list(peers, (peer, to) -> to.text(peer.value()));
    }
  }

  /**
   * Records the members of a group. Ignored if a later membership is already recorded.
   *
   * @param index the index of this membership in the group's log
   */
  record MembersChanged(GroupId group, Membership members, long index) implements DirectoryCommand {
    static final int KIND = 5;

    @Override
    public void writeTo(BinaryWriter out) {
      members.writeTo(out.u8(KIND).i32(group.value()));
      out.i64(index);
    }
  }

  /**
   * Creates a group for an application. If a group of that name exists, the answer is that group.
   *
   * @param name 1 to 100 characters of {@code [A-Za-z0-9._/-]}
   */
  record CreateGroup(String name) implements DirectoryCommand {
    static final int KIND = 6;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(name);
    }
  }

  /**
   * Records the stamp of a peer's data folder, a number that only grows. Refused if the peer is not
   * registered, or if a later stamp is recorded (the folder is then an old copy).
   */
  record Stamp(PeerId peer, long stamp) implements DirectoryCommand {
    static final int KIND = 7;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value()).i64(stamp);
    }
  }

  /**
   * Records the build of a peer, and its confirmation of a raise of the feature level. Refused if
   * the peer is not registered.
   */
  record ReportBuild(FeatureLevels.Report report) implements DirectoryCommand {
    static final int KIND = 10;

    @Override
    public void writeTo(BinaryWriter out) {
      report.build().writeTo(out.u8(KIND).text(report.peer().value()));
      out.i64(report.confirmedRound());
    }
  }

  /** Keeps the feature level from rising, or lets it rise again. */
  record HoldLevel(boolean held) implements DirectoryCommand {
    static final int KIND = 11;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).u8(held ? 1 : 0);
    }
  }

  /** Records a {@link Discard}. Needs {@link Behaviour#DISCARDS}. */
  record DiscardTask(Discard discard) implements DirectoryCommand {
    static final int KIND = 12;

    @Override
    public void writeTo(BinaryWriter out) {
      discard.writeTo(out.u8(KIND));
    }
  }

  /** Changes the stage of the {@link MeshSeal}. Needs {@link Behaviour#FINAL_BACKUP}. */
  record SealMesh(MeshSeal.Stage stage) implements DirectoryCommand {
    static final int KIND = 16;

    @Override
    public void writeTo(BinaryWriter out) {
      stage.writeTo(out.u8(KIND));
    }
  }

  /** A change of the {@link LeaderPolicy}. Needs {@link Behaviour#LEADER_POLICY}. */
  sealed interface ForLeaders extends DirectoryCommand {}

  /** Pins a group's leadership to a registered peer; without a peer, removes the pin. */
  record PinLeader(GroupId group, Optional<PeerId> peer) implements ForLeaders {
    static final int KIND = 13;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).i32(group.value()).text(peer.map(PeerId::value).orElse(""));
    }
  }

  /** Prefers the zone of a registered peer for all leaders; without a zone, prefers none. */
  record PreferZone(Optional<String> zone) implements ForLeaders {
    static final int KIND = 14;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(zone.orElse(""));
    }
  }

  /** Keeps leaders away from a registered peer; without a weakness, lets the peer lead again. */
  record AvoidPeer(PeerId peer, Optional<Weakness> weakness) implements ForLeaders {
    static final int KIND = 15;

    @Override
    public void writeTo(BinaryWriter out) {
      out.u8(KIND).text(peer.value()).optional(weakness, Weakness::writeTo);
    }
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedException if the command is damaged
   * @throws UnreadableCommandException if this version does not know the format or kind
   */
  static DirectoryCommand decode(Bytes command) {
    BinaryReader in = new BinaryReader(command);
    int format = in.u8();
    if (format != FORMAT) {
      throw unknown("format " + format);
    }
    try {
      DirectoryCommand decoded = decode(in.u8(), in);
      in.end();
      return decoded;
    } catch (IllegalArgumentException e) { // an id or a membership is invalid
      throw new MalformedException(e.getMessage());
    }
  }

  private static DirectoryCommand decode(int kind, BinaryReader in) {
    return switch (kind) {
      case FoundMesh.KIND -> new FoundMesh(Directory.fromBytes(in.bytes()));
      case Register.KIND -> new Register(new PeerId(in.text()), in.text(), in.text());
      case Leave.KIND -> new Leave(new PeerId(in.text()));
      case Drain.KIND -> new Drain(new PeerId(in.text()), in.flag());
      case Remove.KIND -> new Remove(new PeerId(in.text()));
      case MembersChanged.KIND ->
          new MembersChanged(new GroupId(in.i32()), Membership.readFrom(in), in.i64());
      case CreateGroup.KIND -> new CreateGroup(in.text());
      case Stamp.KIND -> new Stamp(new PeerId(in.text()), in.i64());
      case Forget.KIND -> new Forget(in.list(it -> new PeerId(it.text())));
      case ReportBuild.KIND ->
          new ReportBuild(
              new FeatureLevels.Report(new PeerId(in.text()), Build.readFrom(in), in.i64()));
      case HoldLevel.KIND -> new HoldLevel(in.flag());
      case DiscardTask.KIND -> new DiscardTask(Discard.readFrom(in));
      case SealMesh.KIND -> new SealMesh(MeshSeal.Stage.readFrom(in));
      case PinLeader.KIND ->
          new PinLeader(new GroupId(in.i32()), unlessEmpty(in.text()).map(PeerId::new));
      case PreferZone.KIND -> new PreferZone(unlessEmpty(in.text()));
      case AvoidPeer.KIND -> new AvoidPeer(new PeerId(in.text()), in.optional(Weakness::readFrom));
      default -> throw unknown("kind " + kind);
    };
  }

  private static Optional<String> unlessEmpty(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }

  private static UnreadableCommandException unknown(String what) {
    return new UnreadableCommandException("a command of the directory has the unknown " + what);
  }
}
