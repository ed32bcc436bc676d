package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.KeySummary;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.KeyCall;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Compares the counts and the lists of one ledger's keys to the {@link KeyChecks}. */
record KeySpaceChecks(World world, SimulatedLedger ledger) {

  /** Returns the sizes of the states. One that has expired counts until the ledger sweeps it. */
  private Map<String, Integer> sizes() {
    Map<String, Integer> sizes = new TreeMap<>();
    Specs.KEYS.stream()
        .filter(it -> ledger.id.keeps(it) && !world.keys.stateOf(it).isEmpty())
        .forEach(it -> sizes.put(it, world.keys.stateOf(it).length()));
    return sizes;
  }

  void checkSpace(Answer.KeySpace answer) {
    if (answer.isCounting()) {
      assertFalse(world.scenario.isOfLevel3(), "only the states of level 2 are counted later");
      return;
    }
    Map<String, Integer> sizes = sizes();
    long bytes = sizes.values().stream().mapToLong(it -> it).sum();
    boolean hasExpired =
        answer.states() == sizes.size() + 1
            && !sizes.containsKey(Specs.FLEETING)
            && ledger.id.keeps(Specs.FLEETING);
    assertTrue(
        hasExpired
            ? answer.stateBytes() > bytes
            : answer.states() == sizes.size() && answer.stateBytes() == bytes,
        () -> answer + " does not count " + sizes);
    long blocked = world.keys.blockers().filter(it -> ledger.id.keeps(it.id)).count();
    assertEquals(blocked, answer.blocked());
    assertEquals(blocked > 0, answer.blockedBytes() > 0, answer::toString);
  }

  void checkList(KeyCall.ListKeys call, Answer.Keys answer) {
    Map<String, Integer> sizes = sizes();
    answer.keys().stream()
        .filter(it -> sizes.containsKey(it.key()) && !(answer.isCounting() && it.version() == 0))
        .forEach(it -> world.keys.listed(it.key(), it.version()));
    if (answer.isCounting()) {
      return;
    }
    for (KeySummary key : answer.keys()) {
      if (sizes.containsKey(key.key())) {
        assertEquals(sizes.get(key.key()), key.stateBytes(), key::toString);
      } else {
        assertTrue(key.stateBytes() == 0 || key.key().equals(Specs.FLEETING), key::toString);
        assertTrue(key.stateBytes() > 0 || key.head().isPresent(), key::toString);
        sizes.put(key.key(), key.stateBytes());
      }
    }
    Comparator<KeyPlace> order =
        Comparator.<KeyPlace>comparingInt(it -> -it.bytes()).thenComparing(KeyPlace::key);
    List<String> expected =
        sizes.keySet().stream()
            .filter(it -> it.startsWith(call.prefix()))
            .map(it -> new KeyPlace(call.isBySize() ? sizes.get(it) : 0, it))
            .filter(it -> call.after().map(last -> order.compare(it, last) > 0).orElse(true))
            .filter(it -> answer.cutAfter().map(last -> order.compare(it, last) <= 0).orElse(true))
            .sorted(order)
            .map(KeyPlace::key)
            .toList();
    assertEquals(expected, answer.keys().stream().map(KeySummary::key).toList(), call::toString);
    assertTrue(expected.size() <= call.limit(), call::toString);
  }

  void checkQueue(KeyCall.ListQueue call, Answer.Queue answer) {
    KeyView key = ledger.viewOf(call.key());
    assertEquals(
        Stream.concat(key.head().stream(), key.next().stream().limit(call.limit())).toList(),
        answer.tasks());
    assertEquals(key.waiting() > call.limit(), answer.next() > 0, answer::toString);
  }
}
