"""The topics of `k8sedu quiz`. Each module defines `TOPIC`, and `variants.TOPICS` lists them."""
