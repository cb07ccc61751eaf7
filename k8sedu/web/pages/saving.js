// The player stands in a page once. What a film's "save" writes must play by itself, so each film is given a copy of it, which does not run here.
{
  // Parsing the player for each film would delay the first one. A clone of a parsed script does not run either.
  const holder = document.createElement("div");
  holder.innerHTML = `<script type="module">\n${document.getElementById("k8sedu-player").textContent}</` + "script>";
  for (const film of document.querySelectorAll(".k8sedu-film")) film.append(holder.firstChild.cloneNode(true));
}
