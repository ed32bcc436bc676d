package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

class TransactionUseTest {
  private final DataSource source = new DriverManagerDataSource("jdbc:h2:mem:use");
  private final JdbcTemplate db = new JdbcTemplate(source);
  private final TransactionTemplate transaction =
      new TransactionTemplate(new DataSourceTransactionManager(source));

  private void query() {
    db.execute("select 1");
  }

  private boolean isUsedBy(Runnable before, Runnable step) {
    return transaction.execute(status -> {
      before.run();
      Map<Object, Object> holders = Map.copyOf(TransactionSynchronizationManager.getResourceMap());
      try (TransactionUse use = new TransactionUse()) {
        step.run();
        return use.isPossible();
      } finally {
        assertEquals(holders, TransactionSynchronizationManager.getResourceMap());
      }
    });
  }

  @Test
  void ignoresWhatCameBeforeAndOtherTransactions() {
    TransactionTemplate own = new TransactionTemplate(transaction.getTransactionManager());
    own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

    assertFalse(isUsedBy(this::query, () -> {}));
    assertFalse(isUsedBy(() -> {}, () -> own.executeWithoutResult(status -> query())));
  }

  @Test
  void findsEachWayToJoinTheTransaction() {
    TransactionSynchronization afterCommit = new TransactionSynchronization() {};

    assertTrue(isUsedBy(() -> {}, this::query));
    assertTrue(isUsedBy(() -> {}, () -> transaction.executeWithoutResult(status -> query())));
    assertTrue(isUsedBy(() -> DataSourceUtils.getConnection(source), () -> {}));
    assertTrue(
        isUsedBy(
            () -> {},
            () -> TransactionSynchronizationManager.registerSynchronization(afterCommit)));
  }
}
