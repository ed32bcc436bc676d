package dev.mesh.spring;

import dev.mesh.Mesh;
import dev.mesh.workflow.Workflows;
import java.sql.SQLException;
import javax.sql.DataSource;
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

/** Starts a peer, and offers it as the bean {@link Mesh} and the health indicator {@code mesh}. */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
    })
public class MeshAutoConfiguration {
  @Bean(destroyMethod = "stop") // also if the context fails before its start
  MeshLifecycle meshLifecycle(ConfigurableApplicationContext context) {
    return new MeshLifecycle(context);
  }

  @Bean
  Mesh mesh(MeshLifecycle peer) {
    return peer.mesh;
  }

  @Bean
  Workflows meshWorkflows(MeshLifecycle peer) {
    return peer.mesh.workflows();
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(JdbcTemplate.class)
  static class Jdbc {
    @Bean
    @Lazy // it creates a table, so only an application that asks for it gets it
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(DataSource.class)
    @DependsOnDatabaseInitialization // a migration may create the table
    MeshOutbox meshOutbox(MeshLifecycle peer, DataSource database) throws SQLException {
      return new MeshOutbox(peer.mesh.workflows(), database);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static class Boot3Health {
    @Bean
    HealthIndicator meshHealthIndicator(MeshLifecycle peer) {
      return () -> Health.status(peer.status()).withDetails(peer.details()).build();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
  static class Boot4Health {
    @Bean
    org.springframework.boot.health.contributor.HealthIndicator meshHealthIndicator(
        MeshLifecycle peer) {
      return () ->
          org.springframework.boot.health.contributor.Health.status(peer.status())
              .withDetails(peer.details())
              .build();
    }
  }
}
