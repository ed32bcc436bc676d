package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Participants with one group, whose messages and writes take no time. A key is a word, and the
 * first letter of that word is the name of its owner.
 */
final class InstantNetwork {
  static final Limits LIMITS = new Limits(4, 16);
  static final String GROUP = "counter";
  static final Epoch FIRST = Epoch.first(roster("a b c d"), Bytes::utf8);

  Predicate<EpochEffect.Send> isLost = any -> false;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Deque<Runnable> due = new ArrayDeque<>();
  private long starts;

  /** Returns these replicas, and the client z. */
  static Roster roster(String keys) {
    return new Roster(
        Stream.of((keys + " z").split(" "))
            .map(it ->
                new Roster.Entry(
                    nameOf(it),
                    Optional.of("host:1").filter(any -> !it.equals("z")),
                    Bytes.utf8(it)))
            .toList());
  }

  private static PeerId nameOf(String key) {
    return new PeerId(key.substring(0, 1));
  }

  record Keys(PeerId self, Roster roster) implements Signatures {
    @Override
    public Bytes sign(Bytes content) {
      return Epoch.derive(roster.keyOf(self).orElseThrow(), "test", content);
    }

    @Override
    public boolean isValid(PeerId signer, Bytes content, Bytes signature) {
      return roster.names().contains(signer)
          && new Keys(signer, roster).sign(content).equals(signature);
    }
  }

  /** A machine that answers with all commands so far. */
  private static final class Journal implements ClientTable.Machine {
    private Bytes state = Bytes.EMPTY;

    @Override
    public Bytes execute(PeerId client, Bytes command) {
      state = Bytes.utf8(state.asUtf8() + command.asUtf8());
      return state;
    }

    @Override
    public Bytes snapshot() {
      return state;
    }

    @Override
    public void restore(Bytes snapshot) {
      state = snapshot;
    }
  }

  private record Listener(EpochCore core, Gate gate) {}

  final class Node implements Host {
    final Map<Bytes, List<DiskRecord>> disk;
    final List<String> answers = new ArrayList<>();
    final Succession succession;
    final GroupMember<String> member;
    private final String key;
    private final boolean hasLostDisk;
    private final Map<Bytes, Listener> listeners = new HashMap<>();

    private Node(String key, Map<Bytes, List<DiskRecord>> disk, boolean hasLostDisk) {
      this.key = key;
      this.disk = disk;
      this.hasLostDisk = hasLostDisk;
      long first = ++starts * 1000;
      succession = new Succession(FIRST, LIMITS, this, first);
      member =
          new GroupMember<>(
              GROUP, LIMITS, this, new Journal(), first, (call, it) -> answers.add(it.asUtf8()));
    }

    void control(Function<Succession, List<EpochEffect>> input) {
      carryOut(succession, input.apply(succession));
      settle();
    }

    void propose(String command) {
      carryOut(member, member.propose(Bytes.utf8(command), command));
      settle();
    }

    boolean listensTo(Bytes id) {
      return listeners.containsKey(id);
    }

    private void carryOut(EpochCore core, List<EpochEffect> effects) {
      for (EpochEffect effect : effects) {
        switch (effect) {
          case EpochEffect.Send it ->
              nodes.values().stream()
                  .filter(to -> it.to().contains(to.self()) && !isLost.test(it))
                  .forEach(to -> due.add(() -> to.receive(key, it.id(), it.message())));
          case EpochEffect.Persist it -> {
            it.records().forEach(record -> write(read(it.id()), record));
            due.add(() -> carryOut(core, core.onPersisted(it.id(), it.number())));
          }
          case EpochEffect.Listen it -> listeners.put(it.id(), new Listener(core, it.gate()));
          case EpochEffect.Unlisten it -> listeners.remove(it.id());
          case EpochEffect.Publish it ->
              due.add(() -> carryOut(member, member.onMandate(it.mandate())));
          case EpochEffect.HandedOver it ->
              due.add(() -> carryOut(succession, succession.onHandedOver(it.group(), it.epoch())));
          default -> throw new AssertionError(effect);
        }
      }
    }

    void receive(String senderKey, Bytes id, PbftMessage sent) {
      PbftMessage message = PbftCodec.decode(PbftCodec.encode(sent));
      Listener to = listeners.get(id);
      if (to != null && to.gate().admits(nameOf(senderKey), Bytes.utf8(senderKey), message)) {
        carryOut(to.core(), to.core().onMessages(id, nameOf(senderKey), List.of(message)));
      }
    }

    @Override
    public PeerId self() {
      return nameOf(key);
    }

    @Override
    public PublicKeys publicKeys(Roster roster) {
      return new Keys(self(), roster);
    }

    @Override
    public Optional<Signatures> signatures(Roster roster) {
      return roster.has(self(), Bytes.utf8(key))
          ? Optional.of(new Keys(self(), roster))
          : Optional.empty();
    }

    @Override
    public OptionalLong lostDiskNonce(Roster roster) {
      return hasLostDisk ? OptionalLong.of(starts) : OptionalLong.empty();
    }

    @Override
    public List<DiskRecord> read(Bytes id) {
      return disk.computeIfAbsent(id, any -> new ArrayList<>());
    }
  }

  private static void write(List<DiskRecord> records, DiskRecord next) {
    records.removeIf(old -> old.kind() == next.kind() && old.sequence() == next.sequence());
    records.removeIf(
        old -> next.kind() == DiskRecord.Kind.STABLE && old.sequence() < next.sequence());
    records.add(next);
  }

  Node node(String key) {
    return nodes.get(key);
  }

  /** Starts or restarts the owners of these keys. */
  void start(String keys) {
    Stream.of(keys.split(" "))
        .forEach(key ->
            start(new Node(key, nodes.containsKey(key) ? node(key).disk : new HashMap<>(), false)));
  }

  private void start(Node node) {
    nodes.put(node.key, node);
    node.control(Succession::start);
    node.control(it -> it.join(GROUP));
  }

  void loseDisk(String key) {
    start(new Node(key, new HashMap<>(), true));
  }

  void stop(String keys) {
    Stream.of(keys.split(" ")).forEach(nodes::remove);
  }

  void approve(String approvers, String replicas) {
    Stream.of(approvers.split(" "))
        .forEach(key -> node(key).control(it -> it.approve(roster(replicas))));
  }

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      for (Node node : nodes.values()) {
        node.carryOut(node.member, node.member.onTick());
        node.carryOut(node.member, node.member.onClientTick(any -> false));
        node.control(Succession::onTick);
      }
    }
  }

  private void settle() {
    while (!due.isEmpty()) {
      due.remove().run();
    }
  }
}
