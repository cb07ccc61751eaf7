"""The columns of a class list, with the names that platforms and people give them, in eight
languages of Moodle and Blackboard.

>>> "matrikelnummer" in NUMBERS, "prénom" in FIRST_NAMES
(True, True)

Source: Moodle's language packs (moodle.php, assign.php); instructure/canvas-lms,
lib/gradebook_exporter.rb; Blackboard Help, "Work offline with grade data".
Left out: other languages; for such a list, write `student` above the column.
"""

from k8sedu.text.csv_tables import Column

NUMBERS = (
    "student id", "sid", "id number", "student number", "matriculation number", "sis user id",
    "user id", "student no", "university id", "registration number", "registration no",
    "enrolment number", "enrollment number", "roll number", "roll no", "sis id", "campus id",
    "emplid", "orgdefinedid", "matriculation no", "id-nummer", "matrikelnummer", "matrikelnr",
    "matrikel-nr", "matr-nr", "matrnr", "mtknr", "matrikel", "studenten-id", "teilnehmer-id",
    "numéro d'identification", "numéro d'étudiant", "numéro étudiant", "id d'étudiant",
    "n° étudiant", "n° etudiant", "numero etudiant", "matricule", "número de id", "número id",
    "id del estudiante", "id de estudiante", "número de estudiante", "matrícula",
    "codice identificativo", "matricola", "numero di matricola", "id studente",
    "número de identificação", "id do aluno", "número do aluno", "studentnummer", "学号", "學號",
    "学生编号", "学生 id", "學生 id", "学生证号", "学工号", "学号/工号", "学籍号", "id 号码",
    "id号", "id编号", "編號", "编号", "number", "nummer", "numéro", "número", "numero",
)  # fmt: skip
LOGINS = (
    "username",
    "user name",
    "login",
    "sis login id",
    "login id",
    "netid",
    "benutzername",
    "anmeldename",
    "kennung",
    "nom d'utilisateur",
    "nombre de usuario",
    "usuario",
    "nome utente",
    "nome do usuário",
    "nome de utilizador",
    "gebruikersnaam",
    "用户名",
    "登录名",
    "账号",
    "帳號",
    "用戶名",
    "使用者名稱",
)
EMAILS = (
    "email",
    "email address",
    "e-mail",
    "mail",
    "e-mail-adresse",
    "adresse de courriel",
    "courriel",
    "adresse e-mail",
    "dirección de correo",
    "dirección de correo electrónico",
    "dirección email",
    "correo electrónico",
    "correo",
    "user email",
    "indirizzo email",
    "endereço de email",
    "endereço de e-mail",
    "e-mailadres",
    "emailadres",
    "邮箱",
    "电子邮箱",
    "电子邮件",
    "电子邮件地址",
    "email地址",
    "邮件地址",
    "電子郵件",
    "電子郵件信箱",
)
NAMES = (
    "name", "full name", "student name", "first name / last name", "last name / first name",
    "last name, first", "surname, first name", "vollständiger name", "vorname / nachname",
    "nachname, vorname", "name, vorname", "vor- und nachname", "familienname, vorname",
    "nom complet", "prénom / nom", "nom, prénom", "nom et prénom", "prénom et nom",
    "nombre completo", "nombre / apellido(s)", "apellido(s), nombre", "apellidos y nombre",
    "nombre y apellidos", "nome completo", "cognome e nome", "volledige naam", "naam", "姓名",
    "学生姓名", "學生姓名", "全名", "名 / 姓", "姓 / 名",
)  # fmt: skip
FIRST_NAMES = (
    "given name",
    "given names",
    "forename",
    "forename(s)",
    "first",
    "vorname",
    "prénom",
    "nombre",
    "nome",
    "voornaam",
    "名",
    "名字",
)
LAST_NAMES = (
    "surname",
    "last",
    "nachname",
    "family name",
    "familienname",
    "zuname",
    "nom de famille",
    "nom",
    "apellidos",
    "apellido",
    "cognome",
    "sobrenome",
    "apelido",
    "apelido(s)",
    "achternaam",
    "姓",
    "姓氏",
)
IDENTIFIERS = (
    "identifier",
    "identifikator",
    "identifiant",
    "identificador",
    "identificativo",
    "identificatie",
    "标识符",
    "識別碼",
    "roster identifier",
)
"""Moodle's own number for a student, or the id in GitHub Classroom. In German, Moodle calls the
column ID.
"""
GITHUB = ("github username", "github login", "github account", "github handle", "github 用户名")
HANDED_IN = (
    "last modified (submission)",
    "zuletzt geändert (abgabe)",
    "dernière modification (travail remis)",
    "última modificación (entrega)",
    "ultima modifica (consegna)",
    "última modificação (submissão)",
    "última atualização (submissão)",
    "laatst gewijzigd (inzending)",
    "最后修改 (提交)",
    "上次修改 (作业)",
    "最后修改 (学生)",
    "最後修改的 (作業)",
)

STATUS = Column(
    "status", is_needed=False, others=("statut", "estado", "estatus", "stato", "状态", "狀態")
)
GROUP_HEADERS = (
    "group name",
    "groups",
    "group code",
    "team",
    "gruppe",
    "gruppen",
    "gruppenname",
    "groupe",
    "groupes",
    "équipe",
    "grupo",
    "grupos",
    "equipo",
    "gruppo",
    "gruppi",
    "groep",
    "groepen",
    "小组",
    "组",
    "小組",
    "組",
)
GROUP = Column("group", others=GROUP_HEADERS)

COLUMNS = (
    Column(
        "student",
        others=(
            "id",
            "student id",
            "sid",
            "username",
            "login",
            "sis user id",
            *NUMBERS,
            *LOGINS,
            *EMAILS,
            *IDENTIFIERS,
        ),
    ),
    Column("number", is_needed=False, others=NUMBERS),
    Column("account", is_needed=False, others=LOGINS),
    Column("email", is_needed=False, others=EMAILS),
    Column("name", is_needed=False, others=NAMES),
    Column("first name", is_needed=False, others=FIRST_NAMES),
    Column("last name", is_needed=False, others=LAST_NAMES),
    Column("due", is_needed=False, others=("extension", "due date", "截止日期")),
    Column(
        "role", is_needed=False, others=("roles", "rolle", "rollen", "rôle", "rôles", "rol", "角色")
    ),
    Column("identifier", is_needed=False, others=(*IDENTIFIERS, "id")),
    Column("canvas user id", is_needed=False),
    Column("github", is_needed=False, others=GITHUB),
    Column("handed in", is_needed=False, others=HANDED_IN),
    STATUS,
)
FULL_NAME_COLUMNS = tuple(column._replace(is_needed=column.name == "name") for column in COLUMNS)
SPLIT_NAME_COLUMNS = tuple(
    column._replace(is_needed=column.name in ("first name", "last name")) for column in COLUMNS
)
"""The columns in a class list that contains only names."""
CANVAS = (
    Column("student", is_needed=False),
    Column("id"),
    Column("section"),
    Column("last name", is_needed=False),
    Column("first name", is_needed=False),
    Column("sis user id", is_needed=False),
    Column("sis login id", is_needed=False),
)
"""The columns of Canvas's gradebook, where the column Student contains names. A column that you add
yourself may be called Name or Number.
"""
