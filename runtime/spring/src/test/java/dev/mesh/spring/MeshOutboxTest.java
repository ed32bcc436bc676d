package dev.mesh.spring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The outbox in a Spring application. Most tests share one, which has just been restarted. */
@Tag("lane2")
class MeshOutboxTest {
  private static final Kind<String, String> SHIP = Kind.of("ship", String.class, String.class);
  private static final DataSource SHOP = database("shop");
  private static final DataSource OTHER = database("other");

  private static final ThreadLocal<DataSource> ROUTE = new ThreadLocal<>();

  private static final Logger WARNINGS = Logger.getLogger(TransactionWarning.class.getName());
  private static final Logger ROUTE_WARNINGS = Logger.getLogger(OutboxRoutes.class.getName());
  private static final Logger LATE_WARNINGS = Logger.getLogger(LateTasks.class.getName());
  private static final Queue<Object> WARNED_KINDS = new ConcurrentLinkedQueue<>();

  @TempDir static Path folder;
  private static ConfigurableApplicationContext context;
  private static Workflows workflows;
  private static String leftId;

  static class Orders {
    private final MeshOutbox outbox;

    Orders(MeshOutbox outbox) {
      this.outbox = outbox;
    }

    @Transactional
    public void place(String id, Runnable beforeCommit) {
      outbox.enqueue(SHIP.task(id).id(id));
      beforeCommit.run();
    }
  }

  @EnableAutoConfiguration
  static class Shop {
    @Bean
    DataSource dataSource() {
      return SHOP;
    }

    @Bean
    Orders orders(MeshOutbox outbox) {
      return new Orders(outbox);
    }

    @MeshHandler("ship")
    String ship(String order) {
      return "shipped " + order;
    }

    @MeshHandler("trace")
    String trace(TaskContext task) {
      return task.metadata().traceparent().orElse("none");
    }
  }

  @EnableAutoConfiguration
  static class WithoutOutbox {
    @Bean
    DataSource dataSource() {
      return database("unused");
    }
  }

  @EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
  static class WithoutDatabase {}

  @BeforeAll
  static void startTwice() throws Exception {
    // Unlike a handler, a filter stays when Spring Boot sets up the logging again.
    WARNINGS.setFilter(line -> WARNED_KINDS.add(line.getParameters()[0]));
    String manual = Files.readString(Path.of("..", "docs", "languages/outbox.md"));
    int start = manual.indexOf("CREATE TABLE");
    Path schema =
        Files.writeString(
            folder.resolve("schema.sql"), manual.substring(start, manual.indexOf("```", start)));
    try (var first = start(Shop.class, "spring.sql.init.schema-locations=" + schema.toUri())) {
      MeshOutbox stopped = first.getBean(MeshOutbox.class);
      stopped.close();
      leftId = stopped.enqueue(SHIP.task("left").key("ada")).id();
      assertEquals(1, stopped.backlog().waiting());
    }
    context = start(Shop.class);
    workflows = context.getBean(Workflows.class);
  }

  @AfterAll
  static void stop() {
    WARNINGS.setFilter(null);
    context.close();
  }

  @Test
  void relaysTheRowsOfAnEarlierRun() {
    assertEquals("shipped left", resultOf(workflows.task(SHIP, leftId)));
  }

  @Test
  void runsATaskOnlyAfterTheCommit() {
    context
        .getBean(Orders.class)
        .place(
            "kept",
            () -> {
              // The relay has looked at the table since, because it has found a later row.
              resultOf(
                  CompletableFuture.supplyAsync(() -> outbox().enqueue(SHIP.task("later"))).join());
              assertUnknown("kept");
            });
    assertEquals("shipped kept", resultOf(workflows.task(SHIP, "kept")));
    assertFalse(WARNED_KINDS.contains("ship"));
  }

  @Test
  void leavesNothingAfterARollback() {
    Runnable failure =
        () -> {
          throw new ArithmeticException();
        };
    assertThrows(
        ArithmeticException.class, () -> context.getBean(Orders.class).place("undone", failure));
    assertFalse(waitingIds(SHOP).contains("undone"));
    assertUnknown("undone");
  }

  @Test
  void refusesATransactionOfAnotherDataSource() {
    transaction(OTHER).executeWithoutResult(status -> assertRefused(outbox()));
  }

  @Test
  void refusesAConnectionThatNobodyCommits() throws SQLException {
    DataSource manual = database("manual;AUTOCOMMIT=OFF");
    try (MeshOutbox own = new MeshOutbox(workflows, manual)) {
      assertRefused(own);
      transaction(OTHER)
          .executeWithoutResult(status -> {
            assertRefused(own);
            assertEquals(List.of(), waitingIds(manual)); // this binds a connection to the thread
            assertRefused(own);
          });
      assertEquals(
          "shipped own",
          resultOf(transaction(manual).execute(status -> own.enqueue(SHIP.task("own")))));
    }
  }

  @Entity(name = "Purchase")
  static class Purchase {
    @Id String id;
  }

  @ParameterizedTest
  @CsvSource({"jdbc,ON", "jdbc,OFF", "jpa,ON", "jpa,OFF"})
  void aTaskSharesTheFateOfTheStatementsAroundIt(String manager, String autoCommit)
      throws SQLException {
    String name = manager + autoCommit;
    DataSource source = database(name + ";AUTOCOMMIT=" + autoCommit);
    new JdbcTemplate(source).execute("CREATE TABLE booking (id VARCHAR(100))");
    Kind<String, String> kind = Kind.of(name, String.class, String.class).concurrency(16);
    Set<String> ran = ConcurrentHashMap.newKeySet();
    workflows.handle(kind, (id, steps) -> String.valueOf(ran.add(id)));
    Set<String> warned = new HashSet<>();
    LATE_WARNINGS.setFilter(line -> !warned.add((String) line.getParameters()[0]));
    try (EntityManagerFactory jpa = manager.equals("jpa") ? jpa(source) : null;
        MeshOutbox own = new MeshOutbox(workflows, source)) {
      RandomTransactions programs =
          new RandomTransactions(
              source,
              jpa == null
                  ? new DataSourceTransactionManager(source)
                  : new JpaTransactionManager(jpa),
              autoCommit.equals("ON"),
              OTHER,
              id -> own.enqueue(kind.task(id).id(id)));
      for (int seed = 0; seed < Integer.getInteger("mesh.outbox.seeds", 25); seed++) {
        programs.run(name, seed);
      }
      Set<String> expected = programs.check(warned);
      await().until(() -> own.backlog().waiting() == 0);
      await().untilAsserted(() -> assertEquals(expected, new TreeSet<>(ran)));
      assertTrue(autoCommit.equals("ON") ? warned.size() == 1 : warned.size() > 1, name);
    } finally {
      LATE_WARNINGS.setFilter(null);
    }
  }

  @Test
  void refusesTheTaskOfAListenerIfThePoolDoesNotCommit() throws SQLException {
    DataSource manual = database("listener;AUTOCOMMIT=OFF");
    List<String> refusals = new ArrayList<>();
    try (MeshOutbox own = new MeshOutbox(workflows, manual)) {
      transaction(manual)
          .executeWithoutResult(status ->
              TransactionSynchronizationManager.registerSynchronization(
                  afterCompletion(() -> refusals.add(assertRefused(own).getMessage()))));
    }
    assertEquals(1, refusals.size());
    assertTrue(refusals.get(0).matches(".*REQUIRES_NEW.*BEFORE_COMMIT"), refusals.get(0));
  }

  @Test
  void followsTheTargetsThatARouterGainsAndLoses() throws SQLException {
    DataSource stays = database("stays");
    DriverManagerDataSource guest = (DriverManagerDataSource) database("guest");
    MeshOutbox stopped = new MeshOutbox(workflows, guest);
    stopped.close();
    TaskHandle<String> left = stopped.enqueue(SHIP.task("guest"));
    AbstractRoutingDataSource router =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return "stays";
          }
        };
    Consumer<Map<Object, Object>> route =
        targets -> {
          router.setTargetDataSources(targets);
          router.afterPropertiesSet();
        };
    route.accept(Map.of("stays", stays));
    Queue<Object> warned = new ConcurrentLinkedQueue<>();
    ROUTE_WARNINGS.setFilter(it -> warned.add(it.getParameters()[0]));
    try (MeshOutbox own = new MeshOutbox(workflows, router)) {
      route.accept(Map.of("stays", stays, "guest", guest));
      assertEquals("shipped guest", resultOf(left));
      guest.setUrl("jdbc:h2:mem:gone;IFEXISTS=TRUE");
      route.accept(Map.of("stays", stays));
      assertEquals(0, own.backlog().waiting());
      await().until(() -> List.copyOf(warned).equals(List.of("GUEST.PUBLIC")));
    }
  }

  @Test
  void commitsAndRollsBackTogetherWithTheEntitiesOfJpa() throws SQLException {
    DataSource source = database("entities");
    try (EntityManagerFactory jpa = jpa(source);
        MeshOutbox own = new MeshOutbox(workflows, source)) {
      for (String id : List.of("jpa-undone", "jpa-kept")) {
        new TransactionTemplate(new JpaTransactionManager(jpa))
            .executeWithoutResult(status -> {
              Purchase purchase = new Purchase();
              purchase.id = id;
              EntityManagerFactoryUtils.getTransactionalEntityManager(jpa).persist(purchase);
              own.enqueue(SHIP.task(id).id(id));
              if (id.equals("jpa-undone")) {
                status.setRollbackOnly();
              }
            });
      }
      assertEquals("shipped jpa-kept", resultOf(workflows.task(SHIP, "jpa-kept")));
      assertUnknown("jpa-undone");
      assertEquals(
          List.of("jpa-kept"),
          new JdbcTemplate(source).queryForList("SELECT id FROM Purchase", String.class));
    }
  }

  @Test
  void readsEachTargetOfARoutingDataSourceAndWarnsOfOtherRoutes() throws SQLException {
    DataSource acme = database("acme");
    DataSource unlisted = database("unlisted");
    new MeshOutbox(workflows, acme).close(); // this creates the table
    new MeshOutbox(workflows, unlisted).close();
    AbstractRoutingDataSource router =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return "none";
          }

          @Override
          protected DataSource determineTargetDataSource() {
            return ROUTE.get() == null ? super.determineTargetDataSource() : ROUTE.get();
          }
        };
    router.setTargetDataSources(Map.of("acme", acme));
    router.setDefaultTargetDataSource(database("home"));
    router.afterPropertiesSet();
    Queue<Object> warned = new ConcurrentLinkedQueue<>();
    ROUTE_WARNINGS.setFilter(it -> warned.add(it.getParameters()[0]));
    MeshOutbox own = new MeshOutbox(workflows, router);
    try (own) {
      assertEquals(router.getClass().getName(), warned.poll());
      ROUTE.set(acme);
      assertEquals(
          "shipped acme",
          resultOf(transaction(router).execute(status -> own.enqueue(SHIP.task("acme")))));
      ROUTE.set(unlisted);
      await()
          .pollInSameThread()
          .until(() -> own.enqueue(SHIP.task("unlisted").id("unlisted")), any -> !warned.isEmpty());
      assertEquals(List.of("UNLISTED.PUBLIC"), List.copyOf(warned));
      try (MeshOutbox reader = new MeshOutbox(workflows, unlisted)) {
        await().until(() -> reader.backlog().waiting() == 0);
        assertEquals("shipped unlisted", resultOf(workflows.task(SHIP, "unlisted")));
      }
      ROUTE.set(acme);
      await().until(() -> own.backlog().waiting() == 0);
    }
    own.enqueue(SHIP.task("waiting"));
    ROUTE.remove();
    assertEquals(1, own.backlog().waiting());
  }

  /** The end of an inner transaction of another manager must not commit the connection. */
  @Test
  void usesAConnectionThatAnotherManagerLends() throws SQLException {
    try (Connection lent = SHOP.getConnection()) {
      lent.setAutoCommit(false);
      TransactionSynchronizationManager.bindResource(SHOP, new ConnectionHolder(lent));
      TaskHandle<String> task;
      try {
        task = transaction(OTHER).execute(status -> outbox().enqueue(SHIP.task("lent")));
      } finally {
        TransactionSynchronizationManager.unbindResource(SHOP);
      }
      assertFalse(waitingIds(SHOP).contains(task.id()));
      lent.commit();
      assertEquals("shipped lent", resultOf(task));
    }
  }

  @Test
  void readingTheBacklogDoesNotCommitTheCallersTransaction() throws SQLException {
    DataSource proxy = new TransactionAwareDataSourceProxy(database("proxied"));
    try (MeshOutbox own = new MeshOutbox(workflows, proxy)) {
      transaction(proxy)
          .executeWithoutResult(status -> {
            own.enqueue(SHIP.task("proxied").id("proxied"));
            assertEquals(0, assertDoesNotThrow(own::backlog).waiting());
            status.setRollbackOnly();
          });
      assertEquals(0, own.backlog().waiting());
      assertUnknown("proxied");
    }
  }

  @Test
  void aTaskContinuesTheTraceOfItsTransaction() {
    SpanContext span =
        SpanContext.create(
            "a".repeat(32), "b".repeat(16), TraceFlags.getSampled(), TraceState.getDefault());
    String id =
        Context.root()
            .with(Span.wrap(span))
            .wrapSupplier(() -> outbox().enqueue(Task.of("trace")))
            .get();
    String parent = resultOf(workflows.task(Kind.of("trace", Void.class, String.class), id));
    assertTrue(parent.contains(span.getTraceId()), parent);
  }

  @Test
  void warnsOnceOfEachKindThatIsSubmittedInsideATransaction() {
    Mesh mesh = context.getBean(Mesh.class);
    submitInEveryWay(mesh, "outside").join();
    transaction(SHOP)
        .executeWithoutResult(status -> {
          submitInEveryWay(mesh, "inside").join();
          submitInEveryWay(mesh, "inside").join();
          workflows.start(Kind.of("inside-start", String.class, String.class).task(""));
        });
    assertEquals(List.of(), warnedKinds("outside"));
    assertEquals(
        List.of("inside-enqueue", "inside-all", "inside-async", "inside-start"),
        warnedKinds("inside"));
  }

  @Test
  void startsWithoutADataSourceAndWarnsBeforeThePeerIsReady(@TempDir Path own) throws Exception {
    try (ServerSocket silentSeed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var alone =
            start(
                WithoutDatabase.class,
                "mesh.data-dir=" + own,
                "mesh.expect=0",
                "mesh.seeds=127.0.0.1:" + silentSeed.getLocalPort())) {
      assertEquals(List.of(), List.of(alone.getBeanNamesForType(DataSource.class)));
      assertEquals(List.of(), List.of(alone.getBeanNamesForType(MeshOutbox.class)));
      Mesh mesh = alone.getBean(Mesh.class);
      CompletableFuture<?> calls =
          transaction(OTHER).execute(status -> submitInEveryWay(mesh, "early"));
      assertFalse(calls.isDone() || mesh.ready().toCompletableFuture().isDone());
      assertEquals(List.of("early-enqueue", "early-all", "early-async"), warnedKinds("early"));
    }
  }

  @Test
  void createsNoTableUntilTheOutboxIsAskedFor(@TempDir Path own) {
    try (var plain = start(WithoutOutbox.class, "mesh.data-dir=" + own)) {
      JdbcTemplate jdbc = plain.getBean(JdbcTemplate.class);
      String tables =
          "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC'";
      assertEquals(List.of(), jdbc.queryForList(tables, String.class));
      plain.getBean(MeshOutbox.class);
      assertEquals(List.of("MESH_OUTBOX"), jdbc.queryForList(tables, String.class));
    }
  }

  // ---- helpers

  private static ConfigurableApplicationContext start(Class<?> application, String... properties) {
    return new SpringApplicationBuilder(application)
        .properties(
            "mesh.data-dir=" + folder.resolve("data"),
            "mesh.replication.groups=1",
            "pekko.logger-startup-timeout=2m",
            "pekko.remote.artery.bind.bind-timeout=2m",
            "pekko.remote.artery.canonical.port=0")
        .properties(properties)
        .run();
  }

  private static EntityManagerFactory jpa(DataSource database) {
    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    factory.setDataSource(database);
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    factory.setManagedTypes(PersistenceManagedTypes.of(Purchase.class.getName()));
    factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
    factory.afterPropertiesSet();
    return factory.getObject();
  }

  private static TransactionSynchronization afterCompletion(Runnable work) {
    return new TransactionSynchronization() {
      @Override
      public void afterCompletion(int status) {
        work.run();
      }
    };
  }

  private static MeshOutbox outbox() {
    return context.getBean(MeshOutbox.class);
  }

  private static DataSource database(String name) {
    return new DriverManagerDataSource("jdbc:h2:mem:%s;DB_CLOSE_DELAY=-1".formatted(name));
  }

  private static TransactionTemplate transaction(DataSource database) {
    return new TransactionTemplate(new DataSourceTransactionManager(database));
  }

  private static List<String> waitingIds(DataSource database) {
    return new JdbcTemplate(database).queryForList("SELECT task_id FROM mesh_outbox", String.class);
  }

  private static CompletableFuture<?> submitInEveryWay(Mesh mesh, String prefix) {
    return CompletableFuture.allOf(
        mesh.tasks().enqueue(Task.of(prefix + "-enqueue")).toCompletableFuture(),
        mesh.tasks().enqueueAll(List.of(Task.of(prefix + "-all"))).toCompletableFuture(),
        mesh.workflows()
            .startAsync(Kind.of(prefix + "-async", String.class, String.class).task(""))
            .toCompletableFuture());
  }

  private static List<String> warnedKinds(String prefix) {
    return WARNED_KINDS.stream().map(Object::toString).filter(it -> it.startsWith(prefix)).toList();
  }

  private static String resultOf(TaskHandle<String> task) {
    return await().ignoreException(TasksException.class).until(task::result, any -> true);
  }

  private static void assertUnknown(String id) {
    assertEquals(
        TasksException.Code.NOT_FOUND,
        assertThrows(TasksException.class, workflows.task(SHIP, id)::view).code());
  }

  private static IllegalTransactionStateException assertRefused(MeshOutbox outbox) {
    return assertThrows(
        IllegalTransactionStateException.class, () -> outbox.enqueue(SHIP.task("refused")));
  }
}
