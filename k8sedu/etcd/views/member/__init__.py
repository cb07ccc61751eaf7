"""The pictures of members: `film` shows the inside of one, and `cluster_film` shows all."""
