package dev.mesh.protocols.locks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.locks.SessionLease.Moment;
import dev.mesh.protocols.raft.NumberedCommands;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Simulates clients that compete for one lock, and a log that commits their commands late, twice or
 * not at all. Clients crash, freeze and go on, and their clocks drift by up to {@value #MAX_DRIFT}
 * percent. Replicas apply the log with delays, and lead in turns. After each step, at most one
 * client believes that it holds the lock, and no refused request holds it or waits for it. As
 * behind a router, a copy may come seconds late, and the caller gets only the first answer.
 */
final class LockSimulation {
  private static final int MAX_DRIFT = 4;
  private static final long TIMEOUT = 2_000;
  private static final long FAULTS_UNTIL = 120_000;
  private static final long END = 180_000;
  private static final long CALL_TIMEOUT = 5_000;

  private record Request(String session, long number) {}

  private final class Client {
    final double speed = 1 + (draws.below(2 * MAX_DRIFT + 1) - MAX_DRIFT) / 100.0;

    /**
     * Whether each request of this client takes the place of its earlier requests. Otherwise the
     * requests compete.
     */
    final boolean joins = draws.chance(50);

    String session;
    SessionLease lease;
    long request;
    int releases;

    /** The last release, until its answer comes. */
    LockCommand releasing;

    long token; // 0 while this client does not hold the lock
    boolean frozen;
    int held;

    Moment clock() {
      long now = (long) (events.now() * speed);
      return new Moment(now, now);
    }

    boolean believes() {
      return token > 0 && lease.isValid(clock());
    }

    void open() {
      session = "s" + ++sessions;
      token = 0;
      request++;
      releases++;
      releasing = null;
      Moment sentAt = clock();
      String opened = session;
      propose(
          new LockCommand.Open(session, "", TIMEOUT),
          answer -> {
            if (session.equals(opened)) {
              lease = new SessionLease(TIMEOUT, sentAt);
            }
          });
    }

    /** Renews the session, and asks for the lock or gives it back now and then. */
    void act() {
      events.after(draws.between(100, 500), this::act);
      if (frozen) {
        frozen = draws.chance(80);
        return;
      } else if (faults() && draws.chance(2)) {
        frozen = true;
        return;
      } else if (lease == null || !lease.isValid(clock()) || (faults() && draws.chance(1))) {
        lease = null;
        open(); // a crashed client starts again under a new session
        return;
      }
      renew();
      if (token > 0 && draws.chance(50)) {
        long released = joins && draws.chance(50) ? 0 : token;
        release(new LockCommand.Release(session, "lock", released), sender.begin());
        token = 0;
        request++;
        releases++;
      } else if (joins && releasing != null) {
        return; // the late release would take the lock away again
      } else if (token == 0 && draws.chance(10)) {
        ask(new LockCommand.StopWaiting(session, "lock", request, joins));
      } else if (token == 0 && draws.chance(30)) { // not always, so the lock is sometimes idle
        acquire();
      }
    }

    /** Repeats the release until it is acknowledged, or the session has ended. */
    @SuppressWarnings("ReferenceEquality") // a later release may be equal
    private void release(LockCommand command, long number) {
      releasing = command;
      send(command, number, answer -> releasing = releasing == command ? null : releasing);
      events.after(
          1_000,
          () -> {
            if (releasing == command) {
              release(command, number);
            } else {
              sender.end(number);
            }
          });
    }

    private void renew() {
      Moment sentAt = clock();
      SessionLease renewed = lease;
      propose(
          new LockCommand.Renew(session),
          answer -> {
            if (answer.outcome() == Outcome.DONE) {
              renewed.renewed(sentAt);
            }
          });
    }

    private void acquire() {
      request += joins ? 1 : 0;
      boolean waits = draws.chance(70);
      ask(new LockCommand.Acquire(session, "lock", request, Permits.EXCLUSIVE, waits, joins, 0));
    }

    /** Sends a command. If the request has obtained the lock, the answer contains the grant. */
    private void ask(LockCommand command) {
      int before = releases;
      long asked = request;
      propose(
          command,
          answer -> {
            if (answer.outcome() == Outcome.NOT_GRANTED) {
              refused.add(new Request(command.session(), asked));
            }
            if (before != releases) {
              return; // an answer that is too late
            } else if (answer.outcome() == Outcome.GRANTED) {
              token = answer.token();
              check(!believes() || token >= lastToken, "an old token");
              lastToken = Math.max(lastToken, token);
              held++;
            } else if (answer.outcome() == Outcome.NOT_GRANTED && asked == request) {
              request++;
            }
          });
    }
  }

  private static final class Replica {
    final SessionExpiry expiry = new SessionExpiry();
    LockTable table = new LockTable();
    NumberedCommands numbered = new NumberedCommands();
    int applied;

    Bytes apply(Bytes entry, long now) {
      return numbered.apply(
          entry,
          bytes -> {
            LockCommand command = LockCommand.fromBytes(bytes);
            LockAnswer answer = table.apply(command);
            expiry.applied(command, table, now);
            return answer.toBytes();
          },
          answer -> true);
    }
  }

  private final SeededRandom draws;
  private final EventQueue events = new EventQueue();
  private final List<Bytes> log = new ArrayList<>();
  private final Replica committed = new Replica();
  private final NumberedCommands.Sender sender = new NumberedCommands.Sender("peer");
  private final Set<Request> refused = new HashSet<>();
  private final List<Client> clients = new ArrayList<>();
  private final List<Replica> replicas = List.of(new Replica(), new Replica(), new Replica());
  private Replica leader = replicas.get(0);
  private int sessions;
  private long lastToken;
  private long trace;

  LockSimulation(long seed) {
    draws = new SeededRandom(seed);
  }

  long run() {
    for (int i = 0; i < 5; i++) {
      Client client = new Client();
      clients.add(client);
      client.open();
      client.act();
    }
    tick();
    events.run(FAULTS_UNTIL, () -> false);
    clients.forEach(client -> client.held = 0);
    events.run(END, () -> false);
    clients.forEach(client -> check(client.held > 0, "a client never got the lock"));
    return trace;
  }

  private boolean faults() {
    return events.now() < FAULTS_UNTIL;
  }

  /** Sends a command, and passes on its first answer. */
  private void propose(LockCommand command, Consumer<LockAnswer> receiver) {
    long number = sender.begin();
    boolean[] isAnswered = {false};
    events.after(CALL_TIMEOUT, () -> sender.end(number));
    send(
        command,
        number,
        answer -> {
          if (!isAnswered[0]) {
            isAnswered[0] = true;
            sender.end(number);
            receiver.accept(answer);
          }
        });
  }

  /** Commits a command after a while, unless it is lost. Its answer may be lost, too. */
  private void send(LockCommand command, long number, Consumer<LockAnswer> receiver) {
    if (faults() && draws.chance(5)) {
      return;
    }
    Bytes entry = sender.wrap(number, command.toBytes());
    events.after(draws.between(1, faults() ? 400 : 20), () -> commit(entry, receiver));
    if (faults() && draws.chance(20)) {
      events.after(draws.between(1, 4_000), () -> commit(entry, receiver));
    }
  }

  private void commit(Bytes entry, Consumer<LockAnswer> receiver) {
    log.add(entry);
    Bytes answer = committed.apply(entry, events.now());
    trace = trace * 31 + answer.hashCode() + events.now();
    if (!answer.equals(NumberedCommands.FORGOTTEN) && (!faults() || !draws.chance(5))) {
      events.after(
          draws.between(1, faults() ? 400 : 20),
          () -> receive(LockAnswer.fromBytes(answer), receiver));
    }
    checkBelievers();
  }

  private void checkRefused() {
    boolean hasClaim =
        committed.table.lock("lock").stream()
            .flatMap(lock -> Stream.concat(lock.holders().stream(), lock.waiting().stream()))
            .anyMatch(claim -> refused.contains(new Request(claim.session(), claim.request())));
    check(!hasClaim, "a refused request holds the lock or waits for it");
  }

  private void receive(LockAnswer answer, Consumer<LockAnswer> receiver) {
    receiver.accept(answer);
    checkBelievers();
  }

  /** Lets the replicas apply the log, and lets the leader end the sessions that are overdue. */
  private void tick() {
    if (draws.chance(5)) {
      leader = draws.pick(replicas);
    }
    for (Replica replica : replicas) {
      if (!faults() || draws.chance(70)) {
        apply(replica);
      }
    }
    leader.expiry.overdue(events.now()).forEach(command -> propose(command, answer -> {}));
    events.after(SessionExpiry.INTERVAL_MILLIS, this::tick);
    checkBelievers();
    checkRefused();
  }

  private void apply(Replica replica) {
    while (replica.applied < log.size()) {
      replica.apply(log.get(replica.applied++), events.now());
    }
    if (draws.chance(1)) {
      Bytes snapshot = replica.table.toBytes();
      replica.table = LockTable.fromBytes(snapshot);
      check(replica.table.toBytes().equals(snapshot), "a snapshot differs");
      check(snapshot.equals(committed.table.toBytes()), "a replica differs");
      replica.numbered = NumberedCommands.fromBytes(replica.numbered.toBytes());
    }
  }

  private void checkBelievers() {
    long believers = clients.stream().filter(Client::believes).count();
    check(believers <= 1, believers + " clients believe that they hold the lock");
  }

  private void check(boolean condition, String violation) {
    if (!condition) {
      throw new AssertionError(violation + " at " + events.now());
    }
  }
}
