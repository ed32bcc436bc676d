package dev.mesh.multijvm.outbox;

import org.junit.jupiter.api.Tag;

/** The outbox on H2, in memory. */
@Tag("lane2")
class H2OutboxIT extends OutboxCases {
  @Override
  Database createDatabase(String name) {
    return new Database(
        "jdbc:h2:mem:outbox_%s;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000".formatted(name));
  }
}
