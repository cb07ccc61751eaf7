"""Tests for the encoding of small class lists, which is recognised from the names."""

from collections.abc import Iterator
from random import Random

import pytest

from k8sedu.text.decoding import encoding_of

Names = dict[str, tuple[str, str]]

CENTRAL: Names = {
    "Czech": (
        """
        Jan Jiří Petr Tomáš Lukáš Ondřej Matěj Vojtěch Jakub František Marie Jana Kateřina
        Lucie Tereza Zdeněk Věra Barbora Eliška Šárka Václav Radek Růžena Božena
        """,
        """
        Novák Svoboda Novotný Dvořák Černý Procházka Kučera Veselý Horák Němec Pokorný Marek
        Pospíšil Hájek Král Jelínek Růžička Beneš Fiala Sedláček Doležal Zeman Kolář Krejčí
        Navrátil Čermák Vaněk Urban Blažek Kříž Kovář Bartoš Vlček Polák Musil Šimek Konečný
        Malý Holub Staněk Kadlec Štěpánek Dostál Soukup Šťastný Mareš Moravec Sýkora Tichý
        Valenta Vávra Matoušek Bláha Říha Ševčík Bureš Hruška Mašek Dušek Havlíček Nováková
        Dvořáková Černá Procházková Šimková
        """,
    ),
    "Slovak": (
        """
        Ján Jozef Peter Martin Michal Štefan Ľuboš Ľubomír Juraj Tomáš Lukáš Mária Anna
        Zuzana Katarína Žofia Ľudmila Božena Tatiana Matúš Miloš Ondrej Soňa
        """,
        """
        Horváth Kováč Varga Tóth Nagy Baláž Molnár Balog Lukáč Kováčik Novák Szabó Polák
        Gajdoš Hudák Šimko Hruška Ďurica Kráľ Oravec Krajčír Ďuriš Sloboda Vlček Kollár
        Mináč Straka Čech Urbán Žiak Bartoš Mráz Kučera Vaško Sýkora Ševčík Pavlík Gregor
        Chovanec Mikuš Šťastný Ľupták Kňažko Kôstka Hríb
        """,
    ),
    "Polish": (
        """
        Jan Łukasz Paweł Michał Piotr Stanisław Wojciech Rafał Grażyna Małgorzata Agnieszka
        Katarzyna Żaneta Józef Sławomir Bartłomiej Elżbieta Jakub Zofia Mikołaj Przemysław
        Bogusław
        """,
        """
        Nowak Kowalski Wiśniewski Wójcik Kowalczyk Kamiński Lewandowski Zieliński Szymański
        Woźniak Dąbrowski Kozłowski Jankowski Mazur Wojciechowski Kwiatkowski Krawczyk
        Kaczmarek Piotrowski Grabowski Zając Pawłowski Michalski Król Wieczorek Jabłoński
        Wróbel Nowakowski Majewski Olszewski Stępień Malinowski Jaworski Adamczyk Dudek
        Nowicki Pawlak Górski Witkowski Walczak Sikora Rutkowski Baran Michalak Szewczyk
        Ostrowski Tomaszewski Pietrzak Jasiński Wróblewski Głowacka Łuczak Świątek Żak Gołąb
        Błaszczyk Śliwa Cieślak Kołodziej
        """,
    ),
    "Hungarian": (
        """
        László István József János Zoltán Sándor Gábor Ferenc Attila Péter Tamás Zsolt Tibor
        András Mária Erzsébet Katalin Éva Ilona Anna Zsuzsanna Ágnes Balázs Ádám Dávid Gergő
        Győző Jenő Csongor
        """,
        """
        Nagy Kovács Tóth Szabó Horváth Varga Kiss Molnár Németh Farkas Balogh Papp Takács
        Juhász Lakatos Mészáros Oláh Simon Rácz Fekete Szilágyi Török Fehér Balázs Gál Kis
        Szűcs Kocsis Orsós Pintér Fodor Szalai Sipos Magyar Lukács Gulyás Bíró Király Katona
        László Jakab Bogdán Balog Sándor Boros Fazekas Kelemen Antal Somogyi Váradi Fülöp
        Vörös Erdős Sütő Szőke Győri Bődi Hegedűs Csűrös
        """,
    ),
    "Croatian": (
        """
        Ivan Marko Josip Luka Stjepan Tomislav Željko Krešimir Ana Marija Ivana Mirjana
        Željka Nikola Matej Domagoj Siniša Zvonimir Dražen Ðuro Đurđica Tihana Nevenka
        Nataša
        """,
        """
        Horvat Kovačević Babić Marić Jurić Novak Kovačić Vuković Knežević Marković Petrović
        Matić Tomić Pavlović Kovač Božić Blažević Grgić Pavić Radić Perić Filipović Šarić
        Lovrić Vidović Perković Popović Bošnjak Jukić Barišić Šimić Mandić Đurić Žagar Čović
        Đoković Brkić Klarić Lukšić Dragičević Špoljar Mlakar Jakšić
        """,
    ),
    "Slovenian": (
        """
        Franc Janez Marko Andrej Ivan Anton Jožef Jože Luka Peter Matej Tomaž Marija Ana
        Maja Irena Mojca Nataša Špela Živa Anže Žiga Matjaž Aleš Boštjan Uroš Tadej Rok Blaž
        """,
        """
        Novak Horvat Kovačič Krajnc Zupančič Potočnik Kovač Mlakar Kos Vidmar Golob Turk
        Kralj Božič Korošec Zupan Bizjak Hribar Kotnik Kavčič Rozman Oblak Žagar Petek Kolar
        Košir Koren Klemenčič Zajc Knez Medved Petrič Zupanc Pirc Hrovat Pavlič Kuhar Lah
        Uršič Tomažič Zorko Sever Erjavec Babič Jerman Jereb Kovačević Majcen Šuštar
        Žnidaršič Čeh Železnik Škof
        """,
    ),
    "Romanian": (
        """
        Ion Andrei Alexandru Gheorghe Ştefan Ionuţ Mihai Cristian Constantin Vasile Maria
        Elena Ioana Mădălina Cătălin Bogdan Răzvan Ruxandra Ileana Ilinca Anca Crăciun Niţă
        Sânziana Marinică
        """,
        """
        Popa Popescu Ionescu Radu Dumitru Stan Stoica Gheorghe Matei Ciobanu Rusu Constantin
        Marin Lazăr Dumitrescu Moldovan Munteanu Barbu Tănase Nistor Toma Florea Mureşan
        Şerban Dobre Bălan Păun Cîrstea Văduva Băsescu Brâncuşi Ţurcanu Niculescu Sârbu
        Măndescu Lungu Ungureanu Mocanu Dinică Enăchescu Pătraşcu Grigoraş Roşca Iliescu
        Ceauşescu Vlăsceanu Pîrvu Bârlea Chiţu Stănescu
        """,
    ),
}
"""Language → common first names and family names."""
WESTERN: Names = {
    "German": (
        """
        Jörg Jürgen Günther Björn Sören Käthe Anna Lukas Paul Leonie Emma Max Felix Sophie
        Marie Lena Götz Ülkü Rüdiger Änne René Zoë
        """,
        """
        Müller Schmidt Schneider Fischer Weber Meyer Wagner Becker Schulz Hoffmann Schäfer
        Koch Bauer Richter Klein Wolf Schröder Neumann Schwarz Zimmermann Braun Krüger
        Hofmann Hartmann Lange Schmitt Werner Schmitz Krause Meier Lehmann Köhler Herrmann
        König Walter Mayer Huber Kaiser Fuchs Peters Möller Weiß Jung Hahn Schubert Vogel
        Groß Jäger Böhm Günther Kühn Strauß Löffler Bräuer Öztürk Höß Süß Preuß Dörr Hübner
        Häußler
        """,
    ),
    "French": (
        """
        Hélène André François René Élodie Chloé Léa Théo Noémie Jérôme Benoît Loïc Anaïs Zoé
        Émile Lucas Jules Louise Camille Raphaël Joël Irène Agnès Geneviève Cédric Maël
        """,
        """
        Martin Bernard Thomas Petit Robert Richard Durand Dubois Moreau Laurent Simon Michel
        Lefèvre Leroy Roux David Bertrand Morel Fournier Girard Bonnet Dupont Lambert
        Fontaine Rousseau Vincent Muller Lefèbvre Faure André Mercier Blanc Guérin Boyer
        Garnier Chevalier François Legrand Gauthier Garcia Perrin Robin Clément Morin
        Nicolas Henry Roussel Mathieu Gautier Masson Marchand Duval Denis Dumont Marie
        Lemaître Noël Meyer Dufour Meunier Brière Besançon Hervé Crépin Côté Benoît L'Hôte
        Forêt Prévôt
        """,
    ),
    "Spanish": (
        """
        José María Jesús Ángel Andrés Raúl Rubén Adrián Óscar Iván Sofía Lucía Inés Belén
        Begoña Íñigo Carmen Juan Antonio Ana Laura Martín Joaquín Nicolás Sebastián
        """,
        """
        García Rodríguez González Fernández López Martínez Sánchez Pérez Gómez Martín
        Jiménez Ruiz Hernández Díaz Moreno Muñoz Álvarez Romero Alonso Gutiérrez Navarro
        Torres Domínguez Vázquez Ramos Gil Ramírez Serrano Blanco Molina Morales Suárez
        Ortega Delgado Castro Ortiz Rubio Marín Sanz Núñez Iglesias Medina Garrido Cortés
        Castillo Santos Lozano Guerrero Cano Prieto Méndez Cruz Peña Ibáñez Agüero Güell
        Zúñiga Ordóñez Yáñez
        """,
    ),
    "Portuguese": (
        """
        João José António Luís André Inês Mário Sérgio Cátia Conceição Fábio Tânia Vítor
        Simão Gonçalo Ângela Maria Ana Pedro Rui Sofia Joana Estêvão Mônica Flávia
        """,
        """
        Silva Santos Ferreira Pereira Oliveira Costa Rodrigues Martins Jesus Sousa Fernandes
        Gonçalves Gomes Lopes Marques Alves Almeida Ribeiro Pinto Carvalho Teixeira Moreira
        Correia Mendes Nunes Soares Vieira Monteiro Cardoso Rocha Raposo Neves Coelho Cruz
        Cunha Pires Ramos Reis Simões Antunes Matos Fonseca Machado Araújo Barbosa Tavares
        Lourenço Castro Figueiredo Azevedo Freitas Magalhães Guimarães Leitão Falcão Galvão
        Brandão Simão Assunção Camões Luís Bragança Paixão Patrício
        """,
    ),
    "Italian": (
        """
        Niccolò Nicolò Mosè Noè Marco Luca Giulia Chiara Sara Matteo Andrea Anna Elena Paolo
        Davide
        """,
        """
        Rossi Russo Ferrari Esposito Bianchi Romano Colombo Ricci Marino Greco Bruno Gallo
        Conti Costa Giordano Mancini Rizzo Lombardi Moretti Barbieri Santoro Cantù Calò
        Mambrò Calabrò Dessì Salis Nardò Macrì Currò Foà Lodà
        """,
    ),
    "Danish": (
        """
        Søren Jørgen Jørn Kåre Bjørn Anne Peter Mette Lars Åse Birthe Henrik Zoë Bjørg
        Sørine Niels Ægir Lærke
        """,
        """
        Jensen Nielsen Hansen Pedersen Andersen Christensen Larsen Sørensen Rasmussen
        Jørgensen Petersen Madsen Kristensen Olsen Thomsen Christiansen Poulsen Johansen
        Møller Mortensen Knudsen Østergaard Nørgaard Kjær Skjødt Bødker Højgaard Lærke
        Ågaard Dahl Krogh Frølund Høj Bæk Bækgaard Sjørup
        """,
    ),
    "Norwegian": (
        """
        Bjørn Håkon Øyvind Pål Kjærsti Ingrid Kåre Øystein Åse Ola Kari Torbjørn Solbjørg
        Jørgen Synnøve Håvard Gudbrand Live
        """,
        """
        Hansen Johansen Olsen Larsen Andersen Pedersen Nilsen Kristiansen Jensen Karlsen
        Johnsen Pettersen Eriksen Berg Haugen Hagen Johannessen Andreassen Jacobsen Dahl
        Jørgensen Henriksen Lund Halvorsen Sørensen Jakobsen Moen Gundersen Iversen Strand
        Solberg Svendsen Martinsen Eide Bakken Lie Brekke Nygård Sæther Bråthen Ødegård Næss
        Røed Sørlie Myhre Aasen Håland Åsen Bøe
        """,
    ),
    "Swedish": (
        """
        Göran Åke Håkan Märta Björn Sören Åsa Maja Lars Erik Karin Anna Kjell Örjan Jörgen
        Gösta Pär Mårten Zoë Linnéa
        """,
        """
        Andersson Johansson Karlsson Nilsson Eriksson Larsson Olsson Persson Svensson
        Gustafsson Pettersson Jonsson Jansson Hansson Bengtsson Jönsson Lindberg Jakobsson
        Magnusson Lindström Olofsson Lindqvist Lindgren Axelsson Berg Bergström Lundberg
        Lind Lundgren Lundqvist Mattsson Berglund Fredriksson Sandberg Henriksson Forsberg
        Sjöberg Wallin Engström Eklund Danielsson Lundin Håkansson Björk Bergman Gunnarsson
        Holm Wikström Samuelsson Fransson Åberg Öberg Söderström Åkesson Nyström Norén
        Östlund Ängström
        """,
    ),
    "Finnish": (
        """
        Päivi Pirkko Väinö Jyrki Matti Mikko Hannele Sirpa Yrjö Heikki Äijö Kyösti Tuija
        Jänis Hänninen
        """,
        """
        Korhonen Virtanen Mäkinen Nieminen Mäkelä Hämäläinen Laine Heikkinen Koskinen
        Järvinen Lehtonen Lehtinen Saarinen Salminen Heinonen Niemi Heikkilä Salonen
        Kinnunen Turunen Salo Laitinen Tuominen Rantanen Karjalainen Jokinen Mattila
        Savolainen Lahtinen Ahonen Väisänen Pöysti Räsänen Kärkkäinen Hyvönen Pöllönen
        Ylönen
        """,
    ),
    "Icelandic": (
        """
        Guðrún Jón Sigurður Þórður Björk Ólafur Kristín Þóra Ásdís Gísli Helga Anna Hörður
        Magnús Sæmundur Ragnheiður
        """,
        """
        Jónsdóttir Sigurðsson Guðmundsson Einarsdóttir Ólafsson Gunnarsson Þórðarson
        Kristjánsdóttir Björnsson Árnason Stefánsdóttir Magnússon Pálsson Hafstað Blöndal
        """,
    ),
}
CHINESE: Names = {
    "simplified": (
        "伟芳娜敏静丽强磊军洋勇艳杰娟涛明超秀英华慧晨辰浩然子涵宇轩梓萱雨婷诗琪欣怡俊豪佳宁思远",
        "王李张刘陈杨黄赵吴周徐孙马朱胡郭何高林罗郑梁谢宋唐许韩冯邓曹",
    )
}
TAIWANESE: Names = {
    "traditional": (
        "偉芳娜敏靜麗強磊軍洋勇艷傑娟濤明超秀英華慧晨浩然子涵宇軒雨婷詩琪欣怡俊豪佳寧思遠",
        "王李張劉陳楊黃趙吳周徐孫馬朱胡郭何高林羅鄭梁謝宋唐許韓馮鄧曹",
    )
}
PAGES: dict[str, tuple[Names, float]] = {
    "gb18030": (CHINESE, 0.96),
    "cp950": (TAIWANESE, 0.96),
    "cp1252": (WESTERN, 0.93),
    "cp1250": (CENTRAL, 0.95),
    "mac_roman": (WESTERN, 0.92),
    "cp850": (WESTERN, 0.90),
}
"""Code page → its users, and the minimum share of lists that are read correctly. The others are
mostly lists of a few names, which are ambiguous.
"""
SIZES = (1, 2, 3, 5, 8, 12, 20, 30)


def _lists(page: str, names: Names, random: Random, *, count: int) -> Iterator[str]:
    """Generate class lists that this code page can encode; one name in ten is from a different
    country.
    """
    number = 0
    while count:
        language = list(names)[number % len(names)]
        size = SIZES[number // len(names) % len(SIZES)]
        number += 1
        text = "\n".join(_name(names, language, random) for _ in range(size))
        if not text.isascii() and text.encode(page, "replace").decode(page) == text:
            yield text
            count -= 1


def _name(names: Names, language: str, random: Random) -> str:
    if len(names) == 1:
        given, family = names[language]
        return random.choice(family) + "".join(random.sample(given, random.choice((1, 2, 2))))
    origin = language if random.random() < 0.9 else random.choice(list(names))
    return " ".join(random.choice(part.split()) for part in names[origin])


@pytest.mark.parametrize("seed", [1])
@pytest.mark.parametrize("page", PAGES)
def test_class_lists_are_read_right(page: str, seed: int) -> None:
    """Of 120 small lists, at least this share has all the right letters."""
    names, least = PAGES[page]
    wrong = []
    for text in _lists(page, names, Random(f"{seed}/{page}"), count=120):
        rows = (f"s{number},{name}\n" for number, name in enumerate(text.split("\n")))
        table = "student,name\n" + "".join(rows)
        data = table.encode(page)
        best = encoding_of(data)
        if data.decode(best, "replace") != table:
            wrong.append((best, text.split("\n")[:3]))
    assert len(wrong) <= (1 - least) * 120, wrong
