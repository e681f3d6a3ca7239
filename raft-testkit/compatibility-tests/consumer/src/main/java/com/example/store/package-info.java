/// A key-value service over HTTP on the low-level interfaces: plain commands, its own snapshots,
/// and no autopilot. Begin with `StoreService`.
///
/// For a new service, copy the project in docs/getting-started.md instead.
package com.example.store;
