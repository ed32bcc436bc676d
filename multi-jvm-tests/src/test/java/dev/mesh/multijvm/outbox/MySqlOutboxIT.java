package dev.mesh.multijvm.outbox;

/** The outbox on MySQL, with that server's own driver. */
class MySqlOutboxIT extends MariaDbOutboxIT {
  @Override
  MySqlServer start() throws Exception {
    return MySqlServer.startMySql();
  }
}
