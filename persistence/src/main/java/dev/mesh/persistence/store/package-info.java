/**
 * The peer's store: one RocksDB database in the peer's data folder. All durable data is written to
 * this database.
 *
 * <p>Begin with {@link dev.mesh.persistence.store.Store}. {@code GroupCommit} decides when a write
 * is synced and what happens when a write fails; {@code DiskSpace} and {@code WriteBudget} hold
 * back new work; {@code SyncedMark} detects lost writes; {@code Upkeep} frees the space of deleted
 * values; {@link dev.mesh.persistence.store.OpenStores} gives a store to one user at a time and
 * {@link dev.mesh.persistence.store.StoreExtension} returns the store of an actor system. {@link
 * dev.mesh.persistence.store.Migrator} keeps older data formats out of this package. Within this
 * module, the package depends only on {@code dev.mesh.persistence}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.store;

import org.apiguardian.api.API;
