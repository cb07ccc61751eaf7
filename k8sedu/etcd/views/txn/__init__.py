"""The picture of a transaction, with if, then and else. Start with `card`."""
