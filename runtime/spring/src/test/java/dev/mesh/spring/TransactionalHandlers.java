package dev.mesh.spring;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.TaskContext;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Job;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Handlers with transactions in the right and in the wrong places. Each writes its kind. */
class TransactionalHandlers {
  /** The rows whose transactions have committed. */
  static final List<String> ROWS = new CopyOnWriteArrayList<>();

  private static final ThreadLocal<List<String>> WRITTEN = ThreadLocal.withInitial(ArrayList::new);
  private static final PlatformTransactionManager MANAGER = new Manager();
  private static final Duration MOMENT = Duration.ofMillis(1);

  private static final class Manager extends AbstractPlatformTransactionManager {
    private static final long serialVersionUID = 1L;

    @Override
    protected Object doGetTransaction() {
      return new Object();
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {
      WRITTEN.remove();
      TransactionSynchronizationManager.bindResource(this, transaction);
    }

    @Override
    protected void doCleanupAfterCompletion(Object transaction) {
      TransactionSynchronizationManager.unbindResource(this);
    }

    @Override
    protected void doCommit(DefaultTransactionStatus status) {
      ROWS.addAll(WRITTEN.get());
    }

    @Override
    protected void doRollback(DefaultTransactionStatus status) {
      WRITTEN.remove();
    }
  }

  static TransactionalHandlers withTransactions() {
    TransactionInterceptor advice = new TransactionInterceptor();
    advice.setTransactionManager(MANAGER);
    advice.setTransactionAttributeSource(new AnnotationTransactionAttributeSource());
    ProxyFactory proxy = new ProxyFactory(new TransactionalHandlers());
    proxy.addAdvice(advice);
    return (TransactionalHandlers) proxy.getProxy();
  }

  private static void write(String row) {
    WRITTEN.get().add(row);
  }

  @MeshHandler("waits")
  @Transactional
  public void waits(DurableSteps steps) throws Exception {
    steps.step("insert", () -> write("waits"));
    steps.sleep(MOMENT);
  }

  @MeshHandler("throws")
  @Transactional
  public void fails(TaskContext task) throws Exception {
    task.step("insert", () -> write("throws"));
    if (task.attempt() == 1) {
      throw new IllegalStateException("once");
    }
  }

  @MeshHandler("commits")
  @Transactional
  public void commits(DurableSteps steps) throws Exception {
    steps.sleep(MOMENT); // this rollback undoes no step
    steps.step("insert", () -> write("commits"));
  }

  @MeshHandler(
      value = "job",
      job = true,
      backoff = {"1ms", "1ms"})
  @Transactional
  public List<Integer> job(String row, Job job) {
    write(row);
    if (job.tryNumber() == 1) {
      throw new IllegalStateException("once");
    }
    return List.of(job.tryNumber());
  }

  @MeshHandler(value = "import", job = true)
  public void imports(boolean isReadOnly, Job job) throws Exception {
    saveInTransaction(job.checkpoint(), isReadOnly);
  }

  @MeshHandler(value = "older-import", exact = true)
  public void importsInStep(Steps steps) throws Exception {
    steps.step(Step.resumable("pages", Boolean.class, it -> saveInTransaction(it, false)));
  }

  private static boolean saveInTransaction(Checkpoint checkpoint, boolean isReadOnly)
      throws InterruptedException {
    TransactionTemplate definition = new TransactionTemplate();
    definition.setReadOnly(isReadOnly);
    TransactionStatus transaction = MANAGER.getTransaction(definition);
    try {
      checkpoint.save(1);
      return true;
    } finally {
      MANAGER.rollback(transaction);
    }
  }

  @MeshHandler("plain")
  @Transactional
  public void plain(TaskContext task) {
    write("plain");
    if (task.attempt() == 1) {
      throw new IllegalStateException("once");
    }
  }

  @MeshHandler("reads")
  @Transactional(readOnly = true)
  public void reads(DurableSteps steps) throws Exception {
    steps.step("select", () -> {});
    steps.sleep(MOMENT);
  }

  @MeshHandler(value = "trusted", failOnRollback = false)
  @Transactional
  public void trusted(DurableSteps steps) throws Exception {
    steps.step("select", () -> {});
    steps.sleep(MOMENT);
    write("trusted");
  }

  /** Rolls back a transaction of a database, which the step has used only for the payload true. */
  @MeshHandler("jdbc")
  public void jdbc(boolean usesIt, DurableSteps steps) throws Exception {
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:handlers");
    PlatformTransactionManager manager = new DataSourceTransactionManager(source);
    TransactionStatus transaction = manager.getTransaction(null);
    try {
      steps.step("charge", () -> usesIt ? new JdbcTemplate(source).queryForList("select 1") : "");
    } finally {
      manager.rollback(transaction);
    }
  }

  @MeshHandler("inside")
  public void inside(DurableSteps steps) throws Exception {
    TransactionTemplate transaction = new TransactionTemplate(MANAGER);
    steps.step(
        "insert", Boolean.class, () -> transaction.execute(it -> WRITTEN.get().add("inside")));
    steps.sleep(MOMENT);
  }

  @MeshHandler("typed")
  @Transactional
  public void typed(Steps steps) throws Exception {
    steps.step("insert", () -> write("typed"));
  }
}
