/**
 * A key-value service over HTTP, written against the public API alone. Begin with {@code
 * StoreService}.
 */
package com.example.store;
