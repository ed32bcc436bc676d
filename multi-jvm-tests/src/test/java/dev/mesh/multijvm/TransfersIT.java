package dev.mesh.multijvm;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.json.MeshJson;
import dev.mesh.multijvm.bank.Account;
import dev.mesh.multijvm.bank.Bank;
import dev.mesh.multijvm.bank.Bank.Move;
import dev.mesh.multijvm.bank.Bank.Outcome;
import dev.mesh.multijvm.support.Application;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves money between 100 accounts, which are keys in two ledgers, at three embedded peers and a
 * Java worker. Meanwhile each peer is killed once, and the worker with each. {@code
 * -Dmesh.transfers=300} makes the run shorter.
 */
@Tag("long")
@Timeout(1_800)
class TransfersIT {
  private static final String TEST = "TransfersIT";
  private static final int PEERS = 3;
  private static final int ACCOUNTS = 100;
  private static final int MOVES = Integer.getInteger("mesh.transfers", 10_000);

  /** The moves of one request. Two such batches are open at a time. */
  private static final int BATCH = 50;

  private static final Duration PATIENCE = TestPeer.TIMEOUT.multipliedBy(2);

  @TempDir Path folder;

  private final List<Integer> remoting = Stream.generate(Ports::free).limit(PEERS).toList();
  private final List<String> urls = new ArrayList<>();
  private final List<Application> peers = new ArrayList<>();
  private final List<ChildJvm> workers = new ArrayList<>();
  private final List<Move> moves = drawMoves();
  private final List<Outcome> outcomes = new CopyOnWriteArrayList<>();
  private final ExecutorService client = Executors.newSingleThreadExecutor();
  private RemoteMesh mesh;
  private boolean isExact;
  private int refunds;

  @BeforeEach
  void open() throws IOException {
    for (int i = 0; i < PEERS; i++) {
      String name = "bank-" + i;
      int port = Ports.free();
      Path file =
          Files.writeString(folder.resolve(name + ".conf"), configuration(i, name, port), UTF_8);
      peers.add(new Application(TEST, name, "dev.mesh.multijvm.bank.BankPeer", file, port));
      urls.add("http://127.0.0.1:" + port);
    }
    mesh = RemoteMesh.at(urls.toArray(String[]::new));
    peers.forEach(Application::start);
    peers.forEach(peer -> peer.awaitAnswer("/v1/ready"));
    replaceWorker();
    await("two ledgers")
        .atMost(PATIENCE)
        .until(() ->
            mesh.client()
                    .get("/v1/status")
                    .path("shards")
                    .valueStream()
                    .mapToInt(it -> it.path("ledgers").asInt())
                    .sum()
                == 2);
  }

  private String configuration(int peer, String name, int port) {
    String seeds =
        remoting.stream().map("\"127.0.0.1:%d\""::formatted).collect(Collectors.joining(", "));
    return """
    pekko.remote.artery.canonical.port = %d
    mesh { seeds = [%s], peer-name = "%s", data-dir = "%s", http.port = %d }
    mesh { name = bank, expect = 3, replication.ledgers = 2, tasks.slots = 4 }
    """
        .formatted(remoting.get(peer), seeds, name, folder.resolve(name), port);
  }

  private void replaceWorker() {
    workers.forEach(ChildJvm::close);
    workers.add(
        PeerProcess.startApplication(
            TEST, "worker-" + workers.size(), "dev.mesh.multijvm.bank.BankWorker", urls));
  }

  @AfterEach
  void close() {
    client.shutdownNow();
    workers.forEach(ChildJvm::close);
    peers.forEach(Application::close);
  }

  @Test
  void everyAccountHasEachOfItsMovesOnceAndInOrder() throws Exception {
    moveUnderFaults();
  }

  @Test
  void exactKindsAlsoRefundEachCancelledTransferOnce() throws Exception {
    isExact = true;
    moveUnderFaults();
    assertTrue(refunds > 0, "no cancel has met a withdrawal");
  }

  private void moveUnderFaults() throws Exception {
    Future<?> all = client.submit(this::runMoves);
    for (int i = 0; i < PEERS; i++) {
      int due = (i + 1) * MOVES / (PEERS + 2);
      await().atMost(Duration.ofMinutes(10)).until(() -> all.isDone() || outcomes.size() >= due);
      peers.get(i).close();
      replaceWorker();
      peers.get(i).start();
      peers.get(i).awaitAnswer("/v1/ready");
    }
    all.get();

    Map<Outcome, Long> counts =
        outcomes.stream().collect(Collectors.groupingBy(it -> it, Collectors.counting()));
    System.out.printf("%d moves have ended: %s%n", MOVES, counts);
    checkAccounts();
    assertTrue(counts.containsKey(Outcome.BUSY), "no payments have met");
    assertTrue(counts.get(Outcome.DONE) > MOVES / 3, counts::toString);
  }

  // ---- the client

  /** Of ten moves, the first three are payments between two accounts: there, back, and there. */
  private static List<Move> drawMoves() {
    Random random = new Random(1);
    List<Move> all = new ArrayList<>();
    for (int i = 0; i < MOVES; i++) {
      int amount = 1 + random.nextInt(300);
      if (isPayment(i) && isPayment(i - 1)) {
        all.add(new Move(i, all.get(i - 1).to(), all.get(i - 1).from(), amount));
      } else {
        int from = random.nextInt(ACCOUNTS);
        int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
        all.add(new Move(i, account(from), account(to), amount));
      }
    }
    return all;
  }

  private static boolean isPayment(int number) {
    return Math.floorMod(number, 10) < 3;
  }

  private static String account(int number) {
    return "account-" + number;
  }

  private boolean isCancelled(Move move) {
    return isExact && move.number() % 10 == 9;
  }

  private Task taskOf(Move move) {
    Bank plain = move.number() % 3 == 0 ? Bank.OUTSIDE : Bank.SHARED;
    Bank bank = isExact ? plain.exact() : plain;
    return (isPayment(move.number()) ? bank.payment(move) : bank.transfer(move))
        .id("move-" + move.number())
        .untyped();
  }

  private void runMoves() {
    for (int first = 0; first < MOVES; first += BATCH) {
      List<Task> batch = moves.stream().skip(first).limit(BATCH).map(this::taskOf).toList();
      await()
          .pollDelay(Duration.ZERO)
          .atMost(PATIENCE)
          .ignoreException(ClientException.class)
          .until(() -> mesh.submitAll(batch), Map::isEmpty);
      awaitOutcomes(first);
    }
    awaitOutcomes(MOVES);
  }

  private void awaitOutcomes(int count) {
    List<Move> due = moves.subList(outcomes.size(), count);
    due.stream().filter(it -> isExact && !isPayment(it.number())).forEach(this::decide);
    due.forEach(it -> outcomes.add(awaitOutcome(it)));
  }

  /** Approves a transfer, or cancels it once its listener has told of the withdrawal. */
  private void decide(Move move) {
    String id = taskOf(move).id();
    String approve = Bank.APPROVE.signal().name();
    if (isCancelled(move)) {
      Bytes withdrawal =
          mesh.request(id, approve, "no", MeshJson.write(false), PATIENCE).orElseThrow();
      refunds += outcomeIn(withdrawal) == Outcome.DONE ? 1 : 0;
      mesh.cancelIfOpen(id);
    } else {
      mesh.queueSignal(id, approve, "yes", MeshJson.write(true));
    }
  }

  private Outcome awaitOutcome(Move move) {
    TaskView task = mesh.await(taskOf(move).id(), PATIENCE);
    assertEquals(
        isCancelled(move) ? TaskStatus.CANCELLED : TaskStatus.COMPLETED,
        task.status(),
        task::toString);
    return isCancelled(move) ? Outcome.CANCELLED : outcomeIn(task.result().orElseThrow());
  }

  private static Outcome outcomeIn(Bytes json) {
    return MeshJson.read(json.toArray(), Outcome.class);
  }

  // ---- the accounts

  private Account expected(String name) {
    Account account = Account.NEW;
    for (Move move : moves) {
      if (isPayment(move.number()) && move.from().equals(name)) {
        account = account.withPayment(move.number());
      }
      if (outcomes.get(move.number()) == Outcome.DONE
          && List.of(move.from(), move.to()).contains(name)) {
        account = account.book(move.to().equals(name) ? move.amount() : -move.amount());
      }
    }
    return account;
  }

  private void checkAccounts() {
    long sum = 0;
    for (int i = 0; i < ACCOUNTS; i++) {
      KeyStatus key = mesh.key(account(i));
      Account found = key.stateAs(Account.class).orElse(Account.NEW);
      assertEquals(Optional.empty(), key.head(), key.key());
      assertEquals(expected(key.key()), found, key.key());
      assertTrue(found.balance() >= 0, key.key());
      sum += found.balance();
    }
    assertEquals(ACCOUNTS * Account.NEW.balance(), sum);
  }
}
