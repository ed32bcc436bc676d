package dev.mesh.protocols.locks;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.locks.LockAnswer.Outcome;
import dev.mesh.protocols.locks.SessionLease.Moment;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Simulates clients that compete for one lock, and a log that commits their commands late, twice or
 * not at all. Clients crash, freeze and go on, and their clocks drift by up to {@value #MAX_DRIFT}
 * percent. Replicas apply the log with delays, and lead in turns. After each step, at most one
 * client believes that it holds the lock.
 */
final class LockSimulation {
  private static final int MAX_DRIFT = 4;
  private static final long TIMEOUT = 2_000;
  private static final long FAULTS_UNTIL = 120_000;
  private static final long END = 180_000;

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
        release(new LockCommand.Release(session, "lock", token));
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
    private void release(LockCommand command) {
      releasing = command;
      propose(command, answer -> releasing = releasing == command ? null : releasing);
      events.after(
          1_000,
          () -> {
            if (releasing == command) {
              release(command);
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
      ask(new LockCommand.Acquire(session, "lock", request, Permits.EXCLUSIVE, true, joins, 0));
    }

    /** Sends a command. If the request has obtained the lock, the answer contains the grant. */
    private void ask(LockCommand command) {
      int before = releases;
      long asked = request;
      propose(
          command,
          answer -> {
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
    int applied;
  }

  private final SeededRandom draws;
  private final EventQueue events = new EventQueue();
  private final List<LockCommand> log = new ArrayList<>();
  private final LockTable committed = new LockTable();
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

  /** Commits a command after a while, unless it is lost. Its answer may be lost, too. */
  private void propose(LockCommand command, Consumer<LockAnswer> receiver) {
    if (faults() && draws.chance(5)) {
      return;
    }
    int times = faults() && draws.chance(5) ? 2 : 1;
    for (int i = 0; i < times; i++) {
      events.after(draws.between(1, faults() ? 400 : 20), () -> commit(command, receiver));
    }
  }

  private void commit(LockCommand command, Consumer<LockAnswer> receiver) {
    log.add(LockCommand.fromBytes(command.toBytes()));
    LockAnswer answer = committed.apply(command);
    trace = trace * 31 + answer.hashCode() + events.now();
    if (!faults() || !draws.chance(5)) {
      events.after(draws.between(1, faults() ? 400 : 20), () -> receive(answer, receiver));
    }
    checkBelievers();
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
  }

  private void apply(Replica replica) {
    while (replica.applied < log.size()) {
      LockCommand command = log.get(replica.applied++);
      replica.table.apply(command);
      replica.expiry.applied(command, replica.table, events.now());
    }
    if (draws.chance(1)) {
      Bytes snapshot = replica.table.toBytes();
      replica.table = LockTable.fromBytes(snapshot);
      check(replica.table.toBytes().equals(snapshot), "a snapshot differs");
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
