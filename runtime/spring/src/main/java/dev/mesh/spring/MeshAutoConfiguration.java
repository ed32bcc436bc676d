package dev.mesh.spring;

import dev.mesh.Mesh;
import dev.mesh.libraries.Libraries;
import dev.mesh.workflow.Workflows;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Offers {@link Workflows}, the outbox, metrics and the health indicator {@code mesh}. Unless the
 * application has the client starter, this also starts a peer, and offers it as the bean {@link
 * Mesh}.
 */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
    })
public class MeshAutoConfiguration {
  @Bean
  Workflows meshWorkflows(MeshLifecycle mesh) {
    return mesh.workflows();
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Mesh.class)
  @ConditionalOnMissingBean(MeshLifecycle.class) // the client starter has its own
  static class Peer {
    @Bean(destroyMethod = "stop") // also if the context fails before its start
    EmbeddedPeer meshLifecycle(ConfigurableApplicationContext context) {
      Libraries.checkPeer(); // Pekko would fail first, without naming the version
      return new EmbeddedPeer(context);
    }

    @Bean
    Mesh mesh(EmbeddedPeer peer) {
      return peer.mesh;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Metrics {
    @Bean
    RunMeters meshRunMeters(ObjectProvider<MeshLifecycle> mesh) {
      return new RunMeters(mesh);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(JdbcTemplate.class)
  static class Jdbc {
    @Bean
    @Lazy(false)
    static LazyOutboxes meshLazyOutboxes(ConfigurableApplicationContext context) {
      return new LazyOutboxes(context.getBeanFactory());
    }

    @Bean
    @Lazy // it creates a table, so only an application that asks for it gets it
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(DataSource.class)
    @DependsOnDatabaseInitialization // a migration may create the table
    MeshOutbox meshOutbox(MeshLifecycle mesh, DataSource database) throws SQLException {
      return new MeshOutbox(mesh.workflows(), database);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static class Boot3Health {
    @Bean
    HealthIndicator meshHealthIndicator(MeshLifecycle mesh) {
      return () -> Health.status(mesh.status()).withDetails(mesh.details()).build();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
  static class Boot4Health {
    @Bean
    org.springframework.boot.health.contributor.HealthIndicator meshHealthIndicator(
        MeshLifecycle mesh) {
      return () ->
          org.springframework.boot.health.contributor.Health.status(mesh.status())
              .withDetails(mesh.details())
              .build();
    }
  }
}
