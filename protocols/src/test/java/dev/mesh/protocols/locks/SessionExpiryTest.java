package dev.mesh.protocols.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionExpiryTest {
  private static final long TIMEOUT_MILLIS = 2000;

  private final LockTable table = new LockTable();
  private final SessionExpiry expiry = new SessionExpiry();

  private void apply(LockCommand command, long now) {
    table.apply(command);
    expiry.applied(command, table, now);
  }

  private void open(long now) {
    apply(new LockCommand.Open("s", "owner", TIMEOUT_MILLIS), now);
  }

  /** Checks at the usual interval, and returns the time at which the session is overdue. */
  private long firstOverdueFrom(long start) {
    return LongStream.iterate(start, now -> now + SessionExpiry.INTERVAL_MILLIS)
        .limit(100)
        .filter(now -> !expiry.overdue(now).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void countsTheTimeOutFromTheLastRenewal() {
    open(0);
    expiry.overdue(0);
    apply(new LockCommand.Renew("s"), 250);
    assertEquals(250 + TIMEOUT_MILLIS, firstOverdueFrom(250));
  }

  @Test
  void doesNotCountAPauseOfTheLeader() {
    open(0);
    expiry.overdue(0);
    assertEquals(9000 + TIMEOUT_MILLIS - SessionExpiry.INTERVAL_MILLIS, firstOverdueFrom(9000));
  }

  @ParameterizedTest
  @ValueSource(longs = {-1_000_000, 0, 1_000_000})
  void aNewLeaderWaitsAWholeTimeOutWhereverItsClockBegins(long electedAt) {
    open(electedAt - 5000);
    assertEquals(electedAt + TIMEOUT_MILLIS, firstOverdueFrom(electedAt));
  }
}
